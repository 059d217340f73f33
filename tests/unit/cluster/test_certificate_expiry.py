"""The first certificate to expire is reported in time, with the fix; a wrong clock is not mistaken for expiry."""

from __future__ import annotations

import base64
import time
from datetime import timedelta
from pathlib import Path

import pytest

from core.cluster.health.certificate_expiry import Validity, certificates_condition, first_to_expire, read_certificates
from core.cluster.nodes.certificates import pki_step
from core.cluster.spec import pki as pki_module
from core.cluster.spec.certificates import cluster_leaves, create_authorities
from core.cluster.spec.pki import Leaf, Pki
from tests.unit.cluster.conftest import MakeContext, control_plane, quiet

DAY = 86400.0
CURE = "run `gondolier deploy lab` or `gondolier maintain lab`"
NOW = 1_798_761_600.0  # 2027-01-01


def validity(name: str, days: float, clock: float = NOW) -> Validity:
    return Validity(name, NOW - 300 * DAY, NOW + days * DAY, clock)


@pytest.mark.parametrize(
    ("days", "status", "reason", "message"),
    [
        (200, "True", "Valid", "the first certificate expires on 2027-07-20"),
        (59.5, "True", "EndingSoon", f"etcd on kube-2 expires on 2027-03-01, in 59 days: {CURE}"),
        (-3, "False", "Expired", f"etcd on kube-2 expired on 2026-12-29: {CURE}"),
    ],
)  # fmt: skip
def test_the_first_end_counts(days: float, status: str, reason: str, message: str) -> None:
    certificates = [validity("admin", 300), validity("etcd on kube-2", days)]
    condition = certificates_condition(certificates, "lab", NOW)
    assert (condition.status, condition.reason, condition.message) == (status, reason, message)


def test_a_machine_whose_clock_is_far_off_is_named() -> None:
    ahead = validity("certificate etcd on kube-2", 200, clock=NOW + 400 * DAY)
    condition = certificates_condition([validity("certificate admin", 100), ahead], "lab", NOW)
    assert (condition.status, condition.reason) == ("False", "WrongClock")
    assert "kube-2" in condition.message
    assert "2028-02-05" in condition.message


def test_certificates_of_a_machine_are_read_with_its_clock(tmp_path: Path) -> None:
    pki = Pki(tmp_path)
    create_authorities(pki)
    pki.issue(Leaf("kubelet", "ca", "system:node:kube-2"))

    embedded = base64.b64encode(pki.pair("kubelet").certificate)
    output = b"%d\n%s    client-certificate-data: %s\n" % (NOW, pki.authority("etcd-ca"), embedded)
    certificates = list(read_certificates(output, "kube-2"))
    assert [certificate.name for certificate in certificates] == [
        "authority etcd-ca on kube-2",
        "certificate system:node:kube-2 on kube-2",
    ]
    assert {certificate.clock for certificate in certificates} == {NOW}
    last = first_to_expire(certificates)
    assert last is not None
    assert last.ends == pytest.approx(time.time() + 365 * DAY, abs=60)


async def test_a_plan_says_why_a_certificate_is_renewed(
    make_context: MakeContext, monkeypatch: pytest.MonkeyPatch
) -> None:
    step = pki_step(make_context([control_plane()]))
    monkeypatch.setattr(pki_module, "LEAF_LIFE", timedelta(days=30))
    await step.apply([], quiet)
    monkeypatch.undo()
    changes = await step.probe()
    assert len(changes) == len(cluster_leaves())
    date = time.strftime("%Y-%m-%d", time.gmtime(time.time() + 30 * DAY))
    assert {(change.action, change.after) for change in changes} == {
        ("update", f"renewed: the old one expires on {date}")
    }
    await step.apply([], quiet)
    assert await step.probe() == []
