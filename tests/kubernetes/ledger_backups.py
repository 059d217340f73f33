"""Backs up and restores a lab whose database is under writes, and checks that no row is missing."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

from tests.consent import accepting
from tests.kubernetes.lab import Lab
from tests.kubernetes.ledger import Ledger


@dataclass(frozen=True, slots=True)
class Backup:
    """A backup with volumes, and the rows that were acknowledged before it began."""

    file: Path | str
    rows: frozenset[int]


def back_up(lab: Lab, ledger: Ledger, name: str) -> Backup:
    backup = Backup(lab.home / f"{name}.backup", frozenset(ledger.acknowledged))
    lab.run("backup", "years", str(backup.file), "--volumes", "--passphrase-file", str(lab.home / "passphrase"))
    ledger.wait_for_writes()
    return backup


def restore(lab: Lab, ledger: Ledger, backup: Backup, passphrase: Path) -> str:
    """Only rows that were written after the backup may be lost, and the latest of them must be."""
    latest = ledger.acknowledged[-1]
    report = accepting(lab.run, "restore", str(backup.file), "--yes", "--passphrase-file", str(passphrase))
    missing = ledger.missing()
    print(f"{len(backup.rows)} rows are in {Path(backup.file).name}; {len(missing)} later ones are lost")
    assert latest in missing
    assert not missing & backup.rows
    for number in missing:
        ledger.acknowledged.remove(number)
    return report


def kubectl(lab: Lab, *words: str) -> str:
    file = lab.home / "years.kubeconfig"
    file.write_text(lab.run("kubeconfig", "years/alpha"))
    return lab.kubectl(file, *words)


def check(lab: Lab, ledger: Ledger) -> None:
    """No row is missing, the Secret can be read, and a deployment has nothing to do."""
    assert ledger.missing() == set()
    assert kubectl(lab, "get", "secret", "till", "-o", "jsonpath={.data.code}") == "NDcxMQ=="
    assert lab.plan("years") == []
