"""Gondolier's nftables tables on a machine. Each is one file, which a service loads at boot and after a flush."""

from __future__ import annotations

from core.cluster.spec.blueprint import render, unit_file
from core.cluster.templates import TEMPLATES
from core.engine.step import Report
from core.machines.ssh.connection import Connection
from core.machines.state import DesiredState, Directory, File, Unit, combine
from core.machines.vitals import Daemon

PROGRAM, UNIT = "/usr/local/sbin/gondolier-nftables", "gondolier-nftables.service"
FOLDER = "/etc/gondolier/nftables"

DAEMON = Daemon(UNIT, is_optional=True)
"""Machines of earlier releases lack it."""


def table_path(name: str) -> str:
    return f"{FOLDER}/{name}.nft"


def table_text(name: str, **values: object) -> bytes:
    """Commands that replace the table `inet gondolier_NAME` at once; the template NAME.nft.j2 is its body."""
    table = f"table inet gondolier_{name}"
    return f"{table}\ndelete {table}\n{table} {{\n".encode() + render(f"{name}.nft.j2", **values) + b"}\n"


def service_state() -> DesiredState:
    """The service that keeps the tables."""
    program = File(PROGRAM, (TEMPLATES / "gondolier-nftables.sh").read_bytes(), mode=0o755)
    unit = unit_file(UNIT, program=PROGRAM)
    return DesiredState(
        packages=("nftables",),
        directories=(Directory(FOLDER),),
        files=(program, unit),
        units=(Unit(UNIT, reads=(program.path, unit.path)),),
    )


def table_state(name: str, **values: object) -> DesiredState:
    """A table and the service that keeps it. The service notices a change within seconds, `load_tables` at once."""
    return combine([service_state(), DesiredState(files=(File(table_path(name), table_text(name, **values)),))])


def without_table(name: str) -> DesiredState:
    """The service deletes a table whose file is gone."""
    return DesiredState(absent=(table_path(name),))


async def load_tables(connection: Connection, report: Report) -> None:
    """Make the machine's tables match their files, if it has the service. Raises `Trouble` for refused rules."""
    if not (await connection.run(f"test -e {PROGRAM}", check=False)).status:
        await connection.run(f"{PROGRAM} load")
