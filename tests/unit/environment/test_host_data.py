"""Which host paths are data, and the real script that inspects and refills them."""

from __future__ import annotations

import os
import shlex
import socket
import subprocess
from pathlib import Path

import pytest

from core.machines import host_paths
from core.model.host_data import data_paths, is_system_path, writable_host_paths

SCRIPT = Path(host_paths.__file__).with_suffix(".sh").read_text()
needs_mounts = pytest.mark.skipif(os.geteuid() != 0, reason="only root can mount")


def shell(directory: Path, commands: str, *, mounts: bool = False) -> str:
    """The output of commands that have the script's functions; their `mounts` end with them."""
    words = [*(("unshare", "--mount") if mounts else ()), "sh", "-c", f"{SCRIPT}\n{commands}"]
    return subprocess.run(words, cwd=directory, capture_output=True, text=True, check=True).stdout


@pytest.mark.parametrize(
    "path",
    [
        "/",
        "/etc",
        "/etc/ssl",
        "/var",
        "/var/lib",
        "/var/run/docker.sock",
        "/run",
        "/opt",
        "/opt/cni/bin",
        "/home",
        "/home/ada",
        "/root",
        "/root/.ssh",
        "/var/lib/docker/volumes",
        "/var/lib/gondolier-data",
        "/var/lib/gondolier-volumes/pvc",
        "/var/lib/gondolier-settings",
    ],
)
def test_the_system_is_no_data(path: str) -> None:
    assert is_system_path(path)


def test_data_is_listed_once() -> None:
    data = ["/data", "/etcetera", "/home/ada/site", "/opt/wiki", "/srv", "/var/lib/gondolier-data/x", "/var/lib/mysql"]
    assert data_paths([*data, "/srv/uploads", "/", "/data"]) == data


def test_only_what_a_container_may_write_to_counts_in_raw_objects() -> None:
    spec = {
        "containers": [{"volumeMounts": [{"name": "a"}, {"name": "b", "readOnly": True}]}],
        "volumes": [{"name": name, "hostPath": {"path": f"/srv//{name}/"}} for name in "abc"],
    }
    objects = [{"spec": {"jobTemplate": {"spec": spec}}}, {"spec": {"containers": "other", "volumes": [1]}}]
    assert list(writable_host_paths(objects)) == ["/srv/a"]


def test_each_sort_of_path_is_recognised(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind("socket")
    prepare = "mkdir -p 'a b' new/lost+found new/.gondolier.incoming; touch 'a b/f'; ln -s 'a b' link"
    rows = shell(tmp_path, f"{prepare}; inspect 'a b' link new none 'a b/f' socket").replace(f"{tmp_path}/", "")
    assert rows.splitlines() == ["filled a b", "filled a b", "empty new", "empty none", "file a b/f", "special socket"]


@needs_mounts
def test_a_mount_point_is_refilled_and_one_below_is_an_obstacle(tmp_path: Path) -> None:
    commands = """
        mkdir disk && mount -t tmpfs none disk && mkdir -p disk/old disk/.gondolier.incoming/sub
        echo new > disk/.gondolier.incoming/.hidden; chown 70:71 disk/.gondolier.incoming
        chmod 750 disk/.gondolier.incoming
        refill disk disk/.gondolier.incoming && ls -A disk && stat -c '%u %g %a %m' disk && inspect . disk
    """
    lines = shell(tmp_path, commands, mounts=True).replace(str(tmp_path), "").splitlines()
    assert (set(lines[:2]), lines[2:]) == ({".hidden", "sub"}, ["70 71 750 /disk", "nested ", "filled /disk"])


@needs_mounts
def test_a_kubelets_mount_of_a_local_volume_shows_the_new_data(tmp_path: Path) -> None:
    commands = """
        held=pod/kubernetes.io~local-volume/notes; mkdir -p $held notes/sub other .notes.incoming
        echo new > .notes.incoming/f; mount --bind notes $held; mount --bind notes/sub other
        echo "$(held_by_kubelet notes),$(held_by_kubelet note),$(shows_part_of notes other),$(shows_part_of notes pod)"
        refill notes .notes.incoming && cat $held/f
    """
    assert shell(tmp_path, commands, mounts=True) == "yes,,yes,\nnew\n"


@pytest.mark.parametrize("survived", range(5))
def test_an_interrupted_refill_goes_on(tmp_path: Path, survived: int) -> None:
    """It is killed at one of its syncs, and its application writes before the next attempt."""
    call = shlex.join(["refill", "data", "data/.gondolier.incoming"])
    shell(tmp_path, "mkdir -p data/old data/.gondolier.incoming/tables; echo new > data/.gondolier.incoming/tables/f")
    shell(tmp_path, f"left={survived}; sync() {{ [ $((left -= 1)) -ge 0 ] || exit 0; }}; {call}")
    if (tmp_path / "data/.gondolier.incoming").exists():
        shell(tmp_path, f"mkdir -p data/tables/empty; {call}; rm -rf data/tables/empty")
    assert sorted(str(path.relative_to(tmp_path)) for path in tmp_path.rglob("*")) == [
        "data",
        "data/tables",
        "data/tables/f",
    ]
