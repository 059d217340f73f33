"""A real Alertmanager with the manual's receiver adds one worker for two alerts."""

from __future__ import annotations

from contextlib import suppress
from pathlib import Path

import pytest
import requests
import yaml

from tests.manual.pages import blocks
from tests.peers.programs import alertmanager, running
from tests.ports import free_port
from tests.server.serving import LAB, Api, Server, until

pytestmark = [pytest.mark.long, pytest.mark.timeout(600)]

_SCRIPT = 'mount --bind "$0/usr/share" /usr/share && exec "$0/usr/bin/prometheus-alertmanager" "$@"'
_WITH_TEMPLATES = ("unshare", "--map-root-user", "--mount", "sh", "-c", _SCRIPT)
"""Debian's build reads its templates from /usr/share."""


def configuration(server: Server, folder: Path) -> Path:
    (folder / "gondolier.token").write_text(
        f"{server.caller('busy', 'operate', ['lab/alpha'], ['scale-workers-up']).secret}\n"
    )
    (folder / "gondolier.crt").write_bytes(server.certificate.read_bytes())
    text = blocks("docs/guides/automation.md", "yaml")[-1].replace("/etc/alertmanager", str(folder))
    receivers = yaml.safe_load(text.replace("https://ops.example.org:8443", server.url).replace("/site/", "/lab/"))
    route = {"receiver": "more-workers", "group_by": ["alertname"], "group_wait": "0s"}
    (file := folder / "alertmanager.yml").write_text(yaml.safe_dump(receivers | {"route": route}))
    return file


def delivered(url: str) -> tuple[float, float] | None:
    """The requests to webhooks, and those that have failed; None while it does not answer."""
    with suppress(requests.ConnectionError):
        samples = dict(line.rsplit(" ", 1) for line in requests.get(f"{url}/metrics", timeout=30).text.splitlines())
        name = 'alertmanager_notification_requests%s_total{integration="webhook"}'
        return float(samples[name % ""]), float(samples[name % "_failed"])
    return None


def test_workers_scale_with_an_alert(server: Server, admin: Api, tmp_path: Path) -> None:
    address = f"127.0.0.1:{free_port()}"
    options = [
        f"--config.file={configuration(server, tmp_path)}",
        f"--storage.path={tmp_path}",
        "--cluster.listen-address=",
    ]
    with running([*_WITH_TEMPLATES, alertmanager(), *options, f"--web.listen-address={address}"], tmp_path / "log"):
        until(lambda: delivered(f"http://{address}"))
        for count, name in enumerate(("Busy", "StillBusy"), 1):
            requests.post(
                f"http://{address}/api/v2/alerts", json=[{"labels": {"alertname": name}}], timeout=30
            ).raise_for_status()
            until(lambda count=count: delivered(f"http://{address}") == (count, 0))
            (task,) = admin("GET", f"{LAB}/tasks")
            admin.ended(task)
    assert (task["owner"], admin("GET", LAB)["components"][0]["workers"]) == ("api:busy", 2)
