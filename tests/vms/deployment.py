"""An environment on inventory machines in the cloud's network, operated from inside that network."""

from __future__ import annotations

import json
import subprocess
import time
from collections.abc import Callable, Sequence
from typing import Any

from tests.kubernetes.inventory_machines import Entry
from tests.kubernetes.lab import Lab, public_url
from tests.vms.image import PATIENCE

ENVIRONMENT = "site"


def deploy(lab: Lab, machines: Sequence[Entry], components: Sequence[dict[str, Any]]) -> None:
    """Deploy in one run, with the product's own deadlines."""
    provider = {"kind": "inventory", "machines": machines}
    file = lab.home / "site.yaml"
    file.write_text(json.dumps({"environment": ENVIRONMENT, "provider": provider, "components": components}))
    lab.run("apply", str(file))
    logged(lab, "deploy", ENVIRONMENT)


def logged(lab: Lab, command: str, *arguments: str) -> str:
    """The output of a command that must succeed, however long it takes; the home has it as COMMAND.log meanwhile."""
    process, log = lab.start(command, *arguments), lab.home / f"{command}.log"
    try:
        with log.open("w", buffering=1) as output:
            output.writelines(process.stdout or ())
        assert process.wait() == 0, log.read_text()
        return log.read_text()
    finally:
        process.kill()
        process.communicate()


def page(lab: Lab) -> str:
    """What the environment's only published port serves; empty while it does not answer."""
    url = public_url(lab.json("endpoints", ENVIRONMENT))
    curl = [*lab.enter, "curl", "-sf", "--noproxy", "*", "--max-time", "60", url]
    return subprocess.run(curl, capture_output=True, text=True, check=False).stdout


def until(check: Callable[[], bool], description: str) -> None:
    """Wait until something holds; asking seldom leaves the processors to the emulator."""
    end = time.monotonic() + PATIENCE
    while not check():
        assert time.monotonic() < end, f"not within {PATIENCE} s: {description}"
        time.sleep(10)
