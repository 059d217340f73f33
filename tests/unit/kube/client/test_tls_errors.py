"""Client certificates, and the errors for rejected certificates."""

from __future__ import annotations

import tempfile
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from core.kube.client.api import Cluster
from core.support.errors import Trouble, Unreachable
from tests.unit.kube.fake_api import FakeApi, Fault
from tests.unit.kube.samples import PODS
from tests.unit.kube.tls import certificate, pem, tls_config, tls_server


async def test_client_certificates_are_used_and_an_unknown_server_is_refused(
    api: FakeApi, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    authority, stranger = certificate("ca"), certificate("stranger")
    server, client = certificate("api", authority), certificate("admin", authority)
    runner = await tls_server(api, tmp_path, pem(authority)[0], pem(server))
    port = runner.addresses[0][1]
    try:
        async with Cluster(tls_config(port, pem(authority)[0], pem(client)), "alpha") as ours:
            assert await ours.get(f"{PODS}/web") is None
        async with Cluster(tls_config(port, pem(stranger)[0], pem(client)), "alpha") as foreign:
            with pytest.raises(Trouble, match="signed by an unknown authority") as caught:
                await foreign.get(f"{PODS}/web")
            assert not isinstance(caught.value, Unreachable)
    finally:
        await runner.cleanup()
    assert sorted(file.name for file in tmp_path.iterdir()) == ["ca", "cert", "key"], "keys were left on disk"


@pytest.mark.parametrize(
    ("server", "what", "fix"),
    [
        ({"end": -0.5}, r"has expired \(this machine's clock says 20", "`gondolier deploy`"),
        ({"begin": 0.5}, "is not valid yet", "correct the clock"),
        (
            {"address": "10.0.0.1"},
            "is not valid for this address: IP address mismatch.*'127.0.0.1'",
            "deploy the environment",
        ),
    ],
    ids=["expired", "not yet valid", "wrong name"],
)
async def test_a_rejected_certificate_is_reported_with_its_cause(
    api: FakeApi, tmp_path: Path, server: dict[str, Any], what: str, fix: str
) -> None:
    authority = certificate("ca")
    client = pem(certificate("admin", authority))
    runner = await tls_server(api, tmp_path, pem(authority)[0], pem(certificate("api", authority, **server)))
    try:
        async with Cluster(tls_config(runner.addresses[0][1], pem(authority)[0], client), "alpha") as cluster:
            with pytest.raises(Trouble, match=what) as caught:
                await cluster.get(f"{PODS}/web")
            assert fix in caught.value.fix
            with pytest.raises(Trouble, match=what):
                async with cluster.socket(f"{PODS}/web/exec", [], []):
                    pass
    finally:
        await runner.cleanup()


@pytest.mark.parametrize(
    ("end", "what"),
    [
        (-0.5, r"client certificate in the kubeconfig expired on 20.*`gondolier deploy`"),
        (1, "credentials in the kubeconfig are not accepted"),
    ],
    ids=["expired", "good"],
)
async def test_an_expired_client_certificate_is_reported(api: FakeApi, cluster: Cluster, end: float, what: str) -> None:
    authority = certificate("ca")
    user = tls_config(1, pem(authority)[0], pem(certificate("admin", authority, end=end)))
    api.faults.append(Fault("GET", "/pods/web", 401, {"reason": "Unauthorized", "message": "Unauthorized"}))
    async with Cluster(user, "alpha") as ours:
        # Unlike an API server, Python's TLS refuses an expired certificate, so the request goes without.
        ours._session.context = replace(ours._session.context, cluster=cluster._session.context.cluster)
        with pytest.raises(Trouble, match=what):
            await ours.get(f"{PODS}/web")
