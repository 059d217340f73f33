"""The script that prints the certificates that a machine's daemons use."""

from __future__ import annotations

from core.simulator.shell.calls import Call
from core.simulator.shell.scripts import script

_FOLDERS = ("/etc/etcd/pki", "/etc/kubernetes", "/etc/kubernetes/pki", "/etc/kubernetes/network", "/etc/gondolier/pki")


@script(r"# Prints the machine's time, and the certificates that its daemons use")
async def certificates(call: Call, text: str) -> int:
    """Prints the time, the files with certificates, and the client certificates of kubeconfigs."""
    files = call.machine.files
    paths = [f"{folder}/{name}" for folder in _FOLDERS for name in files.listing(folder)]
    call.out(f"{int(call.machine.clock())}\n")
    for path in paths:
        if path.endswith(".crt"):
            call.out(files.text(path))
        elif path.endswith(".kubeconfig"):
            lines = files.text(path).splitlines()
            call.out("".join(f"{line}\n" for line in lines if "client-certificate-data:" in line))
    return 0
