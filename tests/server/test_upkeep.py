"""What a server does by itself, and its way back from a lost disk."""

from __future__ import annotations

import hmac
import shutil
from collections.abc import Callable
from email.message import Message
from itertools import count
from pathlib import Path
from typing import Any

import pytest

from core.store.export_file import Label, new_archive
from core.store.home import home_identity
from tests.server.commands import PASSPHRASE, answer, gondolier
from tests.server.conftest import DOCUMENT
from tests.server.receiver import receiving
from tests.server.sent_password import encoded, password_in_cluster, with_password
from tests.server.serving import LAB, Api, Server, metric, until

SETTINGS = """
[server]
webhook = {{url = "{url}", secret_file = "{directory}/passphrase"}}
backup = {{directory = "{directory}", passphrase_file = "{directory}/passphrase", every = "1s"}}
"""


def signed_after_a_failure() -> Callable[[Message, bytes], bool]:
    """Takes the events with a right signature, but not the first attempt."""
    attempts = count()

    def takes(headers: Message, body: bytes) -> bool:
        signature = f"sha256={hmac.new(PASSPHRASE.encode(), body, 'sha256').hexdigest()}"
        return next(attempts) > 0 and headers["Gondolier-Signature"] == signature

    return takes


def configure(server: Server, directory: Path, url: str) -> None:
    (directory / "passphrase").write_text(PASSPHRASE)
    server.configure(SETTINGS.format(url=url, directory=directory))


def test_a_missed_night_is_made_up_and_drift_is_reported(server: Server, admin: Api, tmp_path: Path) -> None:
    events: list[Any] = []
    service, drift = "//clusters/lab/alpha/api/v1/namespaces/default/services/web-site", {"gondolier.io/declared": "0"}
    admin("PATCH", service, {"metadata": {"annotations": drift}}, Content_Type="application/merge-patch+json")
    with receiving(events, signed_after_a_failure()) as url:
        configure(server, tmp_path, url)
        assert metric(admin, "settings_valid")
        server.configure("[server]\nkeep = 'a mistake, which the tasks must not see'")
        (server.home.path / "server/last-night").write_text("2000")
        until(lambda: len(events) == 2)
    assert [(event["task"]["action"], event["task"]["state"]) for event in events] == [
        ("maintain", "succeeded"),
        ("check-drift", "failed"),
    ]
    plan = admin("GET", f"{LAB}/plans/{admin('GET', f'{LAB}/plans')[0]['id']}")
    assert plan["author"] == "server:upkeep" and "web-site" in str(plan["steps"])
    assert metric(admin, 'drift_steps{environment="lab"}') == len(plan["steps"])
    assert [backup["environment"] for backup in answer(server.home, f"backups {tmp_path}")] == ["lab"]
    server.configure("")


def test_a_truncated_backup_of_the_server_displaces_none(server: Server, admin: Api, tmp_path: Path) -> None:
    (tmp_path / "passphrase").write_text(PASSPHRASE)
    (folder := tmp_path / "server").mkdir()
    files = [folder / f"server-{home_identity(server.home.path)}-2000-01-0{day}.backup" for day in (1, 2, 3)]
    for file in files:
        with new_archive(file, Label("(server)", "", 0), PASSPHRASE):
            pass
    files[2].write_bytes(files[2].read_bytes()[:-1])
    server.configure(SETTINGS.replace("webhook", "keep = 2\n# webhook").format(url="", directory=tmp_path))
    admin("PUT", f"{LAB}/draft", {"text": DOCUMENT})
    until(lambda: not files[0].exists())
    server.configure("")
    assert files[1].exists()


@pytest.mark.long
@pytest.mark.timeout(600)
def test_a_lost_disk_comes_back_from_the_backup(server: Server, admin: Api, tmp_path: Path) -> None:
    """Only the simulator's directory stays, which stands for the machines."""
    document = {"text": with_password(Path("/sent")), "secrets": encoded({"file:/sent": "kept-secret"})}
    admin("PUT", f"{LAB}/draft", document)
    deployed = admin.ended(admin("POST", f"{LAB}/deployments", {}))
    laptop, history = server.user("ada", "own"), admin("GET", f"{LAB}/runs")
    report, entry = list(admin.report(deployed)), server.settings.with_name("catalogue") / "notes.txt"
    entry.parent.mkdir()
    entry.write_text("ours")
    (tmp_path / "passphrase").write_text(PASSPHRASE)
    server.configure(SETTINGS.replace("webhook", "# webhook").format(url="", directory=tmp_path))
    until(lambda: metric(admin, "backup_timestamp_seconds") > deployed["ended"])
    server.stop(kill=True)
    for path in (path for path in server.home.path.iterdir() if path.name != "simulator"):
        shutil.rmtree(path) if path.is_dir() else path.unlink()
    (file,) = tmp_path.glob("server/*.backup")
    assert "is back as of" in answer(server.home, f"server restore {file}")["message"]
    assert "in use" in gondolier(server.home, f"server restore {file}", 4)
    server.start()
    assert admin("GET", f"{LAB}/runs") == history and answer(laptop, "plan lab") == []
    assert report[1:] and list(admin.report(deployed)) == report and entry.read_text() == "ours"
    admin("DELETE", "//clusters/lab/alpha/api/v1/namespaces/default/secrets")
    gondolier(laptop, "deploy lab")
    assert password_in_cluster(admin) == "kept-secret"
