"""Who writes to each volume, and whom claims and private files belong to."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence

from core.model.compose.names import label
from core.model.compose.project import INTERPRETERS, SHELL, Data, LocalFile, Service, Target
from core.model.host_data import is_system_path
from core.model.images.well_known import well_known_facts
from core.model.schema.container_settings import account_ids

_ACCOUNTS = {"nobody": "65534", "nogroup": "65534"}
"""The same in Debian, Ubuntu, Alpine and BusyBox."""

_SERVERS = {
    r"postgres:.*alpine": ("postgres", "70"),
    r"postgres($|[:@])|postgis/postgis(?!.*alpine)|pgvector/pgvector": ("postgres", "999"),
    r"(mysql|mariadb)($|[:@])": ("mysql", "999"),
    r"mongo($|[:@])": ("mongodb", "999"),
    r"redis($|[:@])": ("redis", "999"),
    r"node($|[:@])": ("node", "1000"),
    r"jenkins/jenkins": ("jenkins", "1000"),
}
"""The accounts that common images fix (their Dockerfiles). The databases start as root, and change to theirs."""

_SYSTEMS = re.compile(r"alpine|busybox|debian|ubuntu|bookworm|trixie|slim|^(node|php|python|ruby)\b")

_ALONE = "/gondolier-alone"

Mount = tuple[Service, str, Data]


def numeric_user(service: Service, user: str) -> str:
    """USER[:GROUP] with numbers for the names that are known."""
    accounts = _ACCOUNTS | _own_account(service)
    return ":".join(accounts.get(part, part) for part in user.split(":"))


def _own_account(service: Service) -> dict[str, str]:
    image = re.sub(r"^(docker\.io/)?(library/)?", "", service.base)
    return dict([account for pattern, account in _SERVERS.items() if re.match(pattern, image)][:1])


def _user_id(service: Service) -> int | None:
    """The user as which it starts; None for a name that is not known."""
    return account_ids(numeric_user(service, service.fields.get("user") or service.facts.user or "root"))[0]


def _claim_owner(service: Service) -> int | str:
    """The image's `chown` knows the name of the image's own user."""
    name = service.facts.user.partition(":")[0]
    return (
        user
        if (user := _user_id(service)) is not None
        else name
        if re.fullmatch(r"[A-Za-z_][\w-]{0,31}", name, re.ASCII)
        else 0
    )


def _has_shell(service: Service) -> bool:
    """In a pod, an `owner` is set by the image's own `sh` and `chown`, which a minimal image lacks."""
    words = (*service.words, *service.facts.entrypoint, *service.facts.command)
    if "distroless" in service.base:
        return False
    is_scripted = any(SHELL.fullmatch(word) or word.endswith(".sh") or INTERPRETERS.fullmatch(word) for word in words)
    return is_scripted or bool(_own_account(service) or _SYSTEMS.search(service.base) or well_known_facts(service.base))


def file_rights(service: Service, path: str, file: LocalFile, target: Target) -> Data:
    """The `mode` and `owner` of a mounted file. One that others may not read stays so, and is its reader's."""
    public = {"mode": "0755"} if file.mode & 0o100 else {}
    if not file.is_private:
        return public
    reader = _user_id(service)
    if reader == 0 and service.is_database:
        reader = int(next(iter(_own_account(service).values()), 0))
    user, group, mode = file.user, file.group if file.mode & 0o070 else 0, file.mode
    if reader and reader != user and not (reader == group and mode & 0o040):
        user, group, mode = reader, 0, mode & 0o700
    if (user or group) and not (target.docker or _has_shell(service)):
        if reader != 0:
            service.note("less strict", f"all in the container may read {path}: an `owner` needs `sh` in the image")
            return public
        user = group = 0
    service.note("changed", f"{path} stays private, with the mode {mode:04o}, and belongs to user {user}")
    return {"mode": f"{mode:04o}"} | ({"owner": f"{user}:{group}" if group else user} if user or group else {})


def settle_writers(services: Sequence[Service], target: Target) -> None:
    """Mark the volumes with several writers as `shared`, and give new claims to the user who writes to them."""
    writers: dict[tuple[str, str], list[Mount]] = {}
    for service in services:
        for path, volume in _written(service).items():
            writers.setdefault((volume["kind"], volume.get("claim") or volume["path"]), []).append(
                (service, path, volume)
            )
    for (kind, _), mounts in writers.items():
        _share(mounts, target)
        if kind == "claim" and not target.docker:
            _give_to_user(mounts)
    taken = {volume.get("claim") for service in services for volume in service.fields["volumes"].values()}
    for service in services:
        if _must_run_alone(service, writers.values()):
            taken.add(claim := label(f"{service.name}-alone", taken))
            service.fields["volumes"][_ALONE] = {"kind": "claim", "claim": claim, "size": "1Mi", "keep_copy": False}
            service.note(
                "changed", f"the empty claim {claim} has it stop before a new version starts, as under Compose"
            )


def _written(service: Service) -> Data:
    volumes = service.fields["volumes"].items()
    return {path: each for path, each in volumes if each["kind"] != "temporary" and not each.get("read_only")}


def _must_run_alone(service: Service, writers: Iterable[Sequence[Mount]]) -> bool:
    """With only shared volumes, a new version would start beside the old one; two servers destroy a database.

    Nor is a program known to bear that if only scripts write beside it.
    """
    volumes = _written(service).values()
    if service.runs_once or service.replicas > 1 or not volumes or not all("shared" in each for each in volumes):
        return False
    groups = ([writer for writer, _, _ in mounts] for mounts in writers)
    neighbours = [[other for other in group if other is not service] for group in groups if service in group]
    return service.is_database or any(others and all(other.runs_once for other in others) for others in neighbours)


def _share(mounts: Sequence[Mount], target: Target) -> None:
    keys = list(dict.fromkeys(service.key for service, _, _ in mounts))
    for service, path, volume in mounts:
        has_others = len(keys) > 1 and not is_system_path(volume.get("path", "/srv"))
        if service.is_database and service.replicas > 1 and not target.docker:
            service.note("left out", f"all but one of {service.replicas} replicas, which would write to the same files")
            service.replicas = 1
        if has_others or (service.replicas > 1 and not target.docker):
            volume["shared"] = True
            service.note("changed", f"{path} is `shared`, because several write to it")


def _give_to_user(mounts: Sequence[Mount]) -> None:
    """Docker gives a new volume the owner that the image has at its path; a new claim is root's, and open to all."""
    users = {_claim_owner(service) for service, _, _ in mounts} - {0}
    for service, path, volume in mounts:
        if not (user := _claim_owner(service)):
            continue
        if users == {user} and _has_shell(service):
            volume["owner"] = user
        else:
            service.note("changed", f"{path} belongs to root; `owner: {user}` changes that, if the image has `sh`")
