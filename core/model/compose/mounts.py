"""A service's volumes, mounted folders and files, `secrets` and `configs`.

Docker mounts from the computer that it runs on. Here, what lies near the Compose file travels or becomes a claim,
and every other path is the machine's.
"""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterator, Mapping, Sequence

from core.model.checks.host_paths import is_permitted
from core.model.compose.dockerfile import copies
from core.model.compose.images import uncovered_paths
from core.model.compose.names import label
from core.model.compose.order import IDLE
from core.model.compose.owners import file_rights, numeric_user
from core.model.compose.project import ENGINES, Data, LocalFile, Project, Service, Source, Target
from core.model.host_data import is_system_path, is_within
from core.model.images.coverage import CLAIM_SIZE
from core.model.schema.container_settings import MAX_FILE_BYTES, SHARED_MEMORY, account_ids
from core.support.redact.texts import secret_spans

MAX_FILES = 50
"""Of one mounted folder; more belong into an image."""

_CLOCK = ("/etc/localtime", "/etc/timezone")
_SETTINGS_FILE = re.compile(
    r"(\.(cfg|cnf|conf|crt|env|ini|js|json|key|pem|php|properties|py|sh|sql|toml|txt|xml|ya?ml)|file)$"
)
_DATA_FILE = re.compile(r"\.(db|log|sqlite3?)$|/acme\.json$")
_SAVED_FILE = re.compile(r"\.(cfg|conf|ini|json|toml|xml|ya?ml)$")
"""Settings and state that a program may save, if they lie among its data."""

_DATA_FOLDER = re.compile(r"(?i)(data|db|database|uploads?|media|storage|logs?|backups?)$")
_ONLY_READ = re.compile(r"/etc/|/docker-entrypoint|/usr/share/|/usr/local/etc/")
_DEPENDENCIES = re.compile(r"/(node_modules|vendor|\.?venv|\.next|\.nuxt|\.angular|__pycache__|target|bin|obj|dist)$")
_PLACEHOLDERS = (".gitkeep", ".gitignore", ".keep")


class Mounts:
    """Converts the mounts of all services, which share the names of their claims."""

    def __init__(self, services: Sequence[Service], project: Project, target: Target) -> None:
        self._services, self._project, self._target = {each.key: each for each in services}, project, target
        self._claims: dict[str, str] = {}

    def convert(self, service: Service) -> None:
        service.fields |= {"volumes": {}, "files": {}}
        service.take("volumes"), service.take("volumes_from")
        for mount in (mounts := list(self._mounts(service))):
            self._convert_mount(service, mount, posixpath.normpath(mount["target"]))
        _report_saved_files(service, mounts)
        for entry in service.take("tmpfs", ()):
            self._temporary(service, entry.partition(":")[0])
        for kind in ("secrets", "configs"):
            for entry in service.take(kind, ()):
                self._granted(service, kind, entry)

    def cover_image(self, service: Service) -> None:
        """Give the volumes of a service's image claims; temporary volumes if each container has data of its own."""
        is_idle = [*service.fields["entrypoint"], *service.fields.get("command", ())][1:] == IDLE
        for path in uncovered_paths(service):
            if is_idle or service.replicas > 1 or (service.build and _DEPENDENCIES.search(path)):
                service.fields["volumes"][path] = {"kind": "temporary"}
                service.note("changed", f"{path}, a volume of its image, is temporary")
            else:
                wanted, identity = f"{service.key}-{posixpath.basename(path)}", f"{service.key}:{path}"
                claim = self._claim(service, path, identity, wanted, read_only=False)
                service.note("changed", f"{path}, a volume of its image, is the claim {claim}")
                service.copying_paths.add(path)

    def _mounts(self, service: Service, read_only: bool = False) -> Iterator[Data]:
        """Its own come last, and so replace those of `volumes_from`; Compose has refused a circle."""
        for entry in service.spec.get("volumes_from", ()):
            key, _, mode = entry.partition(":")
            if key in self._services:
                yield from self._mounts(self._services[key], read_only or mode == "ro")
            else:
                service.note("left out", f"`volumes_from: {entry}`")
        for mount in service.spec.get("volumes", ()):
            yield mount | {"owner": service.key, "read_only": read_only or mount.get("read_only", False)}

    def _convert_mount(self, service: Service, mount: Data, path: str) -> None:
        if (propagation := mount.get("bind", {}).get("propagation", "private")) not in ("private", "rprivate"):
            service.note("left out", f"the propagation `{propagation}` of {path}: later mounts below it are not shared")
        if not path.startswith("/") or ":" in path:
            service.note("left out", f"the mount at {path}, which is no absolute path")
        elif mount["type"] == "tmpfs":
            self._temporary(service, path)
        elif mount["type"] == "volume":
            self._volume(service, mount, path)
        elif mount["type"] != "bind":
            service.note("left out", f"the mount of the type {mount['type']} at {path}")
        elif self._is_near(source := posixpath.normpath(mount["source"])):
            self._local(service, mount | {"source": source}, path)
        else:
            self._of_machine(service, source, path, mount["read_only"])

    def _temporary(self, service: Service, path: str) -> None:
        if path == SHARED_MEMORY:
            service.note("changed", f"{path} has the size of `shared_memory`")
        else:
            service.fields["volumes"][path] = {"kind": "temporary"}
            service.note("changed", f"{path} is a temporary volume on the disk, not in memory")

    def _volume(self, service: Service, mount: Data, path: str) -> None:
        name, part = mount.get("source", ""), mount.get("volume", {}).get("subpath", "")
        declared = self._project.data.get("volumes", {}).get(name) or {}
        if service.build and _DEPENDENCIES.search(path) and not self._is_handed_over(name):
            service.note("changed", f"{path} is no volume: it has what the image has")
            return
        if any(declared.get("driver_opts", {}).values()) or declared.get("driver", "local") != "local" or part:
            service.note("left out", f"the driver, options or `subpath` of the volume at {path}: it is a plain claim")
        if declared.get("external"):
            service.note("to do", f"the external volume {name} starts empty: copy its data")
        if not mount.get("volume", {}).get("nocopy"):
            service.copying_paths.add(path)
        wanted = f"{name}-{part}" if name else f"{mount['owner']}-{posixpath.basename(path)}"
        self._claim(service, path, f"{name}/{part}" if name else f"{mount['owner']}:{path}", wanted, mount["read_only"])

    def _is_handed_over(self, name: str) -> bool:
        """Whether a service gets a volume's files only from another one, as a proxy gets those of a build."""
        mounts = ((each, mount) for each in self._services.values() for mount in each.spec.get("volumes", ()))
        users = ((each, mount["target"].rstrip("/")) for each, mount in mounts if mount.get("source") == name)
        return not all(service.build and _DEPENDENCIES.search(path) for service, path in users)

    def _claim(self, service: Service, path: str, identity: str, wanted: str, read_only: bool) -> str:
        if identity not in self._claims:
            self._claims[identity] = label(wanted, set(self._claims.values()))
        volume = {"kind": "claim", "claim": self._claims[identity], "size": CLAIM_SIZE}
        service.fields["volumes"][path] = volume | ({"read_only": True} if read_only else {})
        return self._claims[identity]

    def _is_near(self, source: str) -> bool:
        """Whether a path is in the project's folder or beside it; hidden folders beside it are the user's own."""
        folder, parent = self._project.folder, posixpath.dirname(self._project.folder)
        is_beside = is_within(source, parent) and parent.count("/") > 1 and "/." not in source[len(parent) :]
        return (folder != "/" and is_within(source, folder)) or is_beside

    def _of_machine(self, service: Service, source: str, path: str, read_only: bool) -> None:
        if source in _CLOCK:
            service.note("changed", f"runs without the machine's {source}; TZ sets its time zone")
        elif ENGINES.search(source) and not self._target.docker:
            service.note("left out", f"{source}: only a Docker host has it")
        else:
            volume = {"kind": "host-path", "path": source}
            service.fields["volumes"][path] = volume | ({"read_only": True} if read_only else {})
            if not is_permitted(source, self._target.host_paths):
                other = "" if is_system_path(source) else ", or make it a claim"
                service.note("to do", f"allow the machine's {source} in `host_paths` of the settings{other}")

    def _local(self, service: Service, mount: Data, path: str) -> None:
        source, shown = self._project.look(mount["source"]), self._target.relative(mount["source"])
        if source.kind == "missing" and _SETTINGS_FILE.search(path) and not _DATA_FILE.search(path):
            service.fields["files"][path] = {"source": shown}
            service.note("to do", f"create {shown}, which it mounts")
        elif source.kind == "other" or (source.kind == "file" and source.too_large):
            service.note("left out", f"{shown}: only plain files of at most 1 MiB travel")
        elif _DATA_FILE.search(path) and source.kind != "folder" and not mount["read_only"]:
            service.note("left out", f"{shown}, to which it writes: mount a claim at its folder")
        elif source.kind == "file":
            self._files(service, mount, path, source.files)
        else:
            self._folder(service, mount, path, source)

    def _folder(self, service: Service, mount: Data, path: str, source: Source) -> None:
        files = {name: file for name, file in source.files.items() if posixpath.basename(name) not in _PLACEHOLDERS}
        shown, is_data = self._target.relative(mount["source"]), _DATA_FOLDER.search(path) and not mount["read_only"]
        is_written = not (mount["read_only"] or _ONLY_READ.search(f"{path}/"))
        if not (files or source.too_large):
            self._empty_folder(service, mount, path)
        elif not is_data and self._is_in_image(service, mount["source"], path):
            service.note("changed", f"{shown} is not mounted at {path}: the image is built from it")
        elif source.too_large:
            service.note(
                "left out", f"what is in {shown}: more than {MAX_FILES} files or 1 MiB need an image, or a copy"
            )
            self._empty_folder(service, mount, path)
        elif is_data or (is_written and any(_DATA_FILE.search(f"/{name}") for name in files)):
            # As `files`, data could not change in a pod, and each new container of a Docker host would reset it.
            service.note("left out", f"the data in {shown}: copy it, or mount it with `:ro` if it is only read")
            self._empty_folder(service, mount, path)
        else:
            self._beneath_files(service, mount, path, is_written=is_written)
            self._files(service, mount, path, files)

    def _is_in_image(self, service: Service, source: str, path: str) -> bool:
        """Whether the image has a folder at that path, which is then mounted only to see changes at once."""
        copied = copies(service.build, self._project) if service.build else ()
        return any(copy.puts(source, path) and self._project.look(copy.source).kind == "folder" for copy in copied)

    def _empty_folder(self, service: Service, mount: Data, path: str) -> None:
        source, shown = mount["source"], self._target.relative(mount["source"])
        if root := self._shared_root(source):
            inside = posixpath.relpath(source, posixpath.dirname(root))
            self._of_machine(service, f"/srv/{self._target.environment}/{inside}", path, mount["read_only"])
            service.note("changed", f"{shown} is the machine's /srv/{self._target.environment}/{inside}")
        else:
            wanted = posixpath.relpath(source, self._project.folder)
            claim = self._claim(service, path, source, wanted.strip("./") or service.key, mount["read_only"])
            service.note("changed", f"{shown} is the claim {claim}")
            owner = account_ids(numeric_user(service, service.fields.get("user", "root")))[0]
            if owner and self._target.docker and not mount["read_only"]:
                # The folder was this user's; Docker's new volume is root's.
                service.fields["volumes"][path]["owner"] = owner

    def _shared_root(self, source: str) -> str:
        """The outermost of the empty folders that are mounted inside each other, which claims cannot be; or ""."""
        mounts = (mount for each in self._services.values() for mount in each.spec.get("volumes", ()))
        binds = {posixpath.normpath(mount["source"]) for mount in mounts if mount["type"] == "bind"}
        near = {other: self._project.look(other) for other in binds if self._is_near(other)}
        empty = [other for other, local in near.items() if not (local.files or local.too_large)]
        root = min((other for other in empty if is_within(source, other)), key=len, default="")
        return root if root and any(other != root and is_within(other, root) for other in empty) else ""

    def _beneath_files(self, service: Service, mount: Data, path: str, *, is_written: bool) -> None:
        """A mounted folder hides what the image has there, and keeps what is written to it."""
        if is_written:
            self._empty_folder(service, mount, path)
        elif self._target.docker:
            service.note("changed", f"{path} also has the files that the image has there")
        else:
            service.fields["volumes"][path] = {"kind": "temporary"}

    def _files(self, service: Service, mount: Data, path: str, files: Mapping[str, LocalFile]) -> None:
        shown = self._target.relative(source := mount["source"])
        if (size := service.file_bytes + sum(file.size for file in files.values())) > MAX_FILE_BYTES:
            service.note("left out", f"{shown}: an application's files have at most 1 MiB together")
            return
        service.file_bytes = size
        for name, file in sorted(files.items()):
            self._file(service, f"{source}/{name}".rstrip("/"), f"{path}/{name}".rstrip("/"), file)
        writes = "; what is written to it is not kept" if self._target.docker else ", which cannot be written to"
        service.note("changed", f"{path} has a copy of {shown}{'' if mount['read_only'] else writes}")

    def _file(self, service: Service, source: str, path: str, file: LocalFile) -> None:
        """Only a secret's file travels byte for byte, and is not stored with the document."""
        service.texts.append(file.text or "")
        is_secret = file.text is None or "PRIVATE KEY" in file.text or posixpath.basename(source).startswith(".env")
        is_secret = is_secret or (
            (file.is_private or any(secret_spans(file.text or ""))) and self._may_hide(service, path)
        )
        origin = {"secret": {"file": source}} if is_secret and file.size else {"source": self._target.relative(source)}
        service.fields["files"][path] = origin | file_rights(service, path, file, self._target)

    def _may_hide(self, service: Service, path: str) -> bool:
        """A Docker host has no secret file inside a volume, which may be converted later than the file."""
        targets = (posixpath.normpath(mount["target"]) for mount in self._mounts(service) if mount["type"] == "volume")
        lasting = (place for place, volume in service.fields["volumes"].items() if volume["kind"] != "temporary")
        return not (self._target.docker and any(is_within(path, place) for place in (*targets, *lasting)))

    def _granted(self, service: Service, kind: str, entry: Data) -> None:
        declared = self._project.data[kind][entry["source"]]
        path = posixpath.join("/run/secrets" if kind == "secrets" else "/", entry.get("target") or entry["source"])
        if "content" in declared:
            service.fields["files"][path] = declared["content"]
            service.texts.append(declared["content"])
        elif variable := declared.get("environment"):
            service.fields["files"][path] = {"secret": {"env": variable}}
            service.note("to do", f"export {variable} before each deployment: `.env` is not read then")
        elif "file" in declared:
            self._granted_file(service, declared["file"], path, is_secret=kind == "secrets")
        else:
            service.note("left out", f"the external {kind[:-1]} {entry['source']}: give it a `file`")
        if entry.keys() & {"mode", "uid", "gid"}:
            self._granted_rights(service, path, entry, is_mounted="file" in declared)

    def _granted_rights(self, service: Service, path: str, entry: Data, *, is_mounted: bool) -> None:
        """Compose mounts a `file` as it is, and ignores these keys for it (compose-spec, 05-services.md, "secrets")."""
        if is_mounted or (file := service.fields["files"].get(path)) is None:
            service.note("changed", f"`mode`, `uid` and `gid` do not count for {path}, as under Compose")
            return
        mode, ids = entry.get("mode", 0o444), (str(entry.get(key, "")) for key in ("uid", "gid"))
        wanted = LocalFile(
            "",
            0,
            int(mode, 8) if isinstance(mode, str) else mode,
            *(int(each) if each.isdecimal() else 0 for each in ids),
        )
        described = file if isinstance(file, dict) else {"content": file}
        service.fields["files"][path] = described | file_rights(service, path, wanted, self._target)

    def _granted_file(self, service: Service, source: str, path: str, *, is_secret: bool) -> None:
        local = self._project.look(source)
        if local.kind == "missing":
            service.note("to do", f"create {self._target.relative(source)}, which it mounts")
        if is_secret:
            rights = file_rights(service, path, local.files[""], self._target) if "" in local.files else {}
            service.fields["files"][path] = {"secret": {"file": source}} | rights
        elif local.kind == "missing":
            service.fields["files"][path] = {"source": self._target.relative(source)}
        else:
            self._local(service, {"source": source, "read_only": True}, path)


def _report_saved_files(service: Service, mounts: Sequence[Data]) -> None:
    """Most writable mounts of files are only read, but less often those inside a writable volume."""
    volumes = service.fields["volumes"].items()
    lasting = [path for path, volume in volumes if volume["kind"] != "temporary" and not volume.get("read_only")]
    writable = [
        posixpath.normpath(each["target"]) for each in mounts if each["type"] == "bind" and not each["read_only"]
    ]
    files = [path for path in service.fields["files"] if _SAVED_FILE.search(path)]
    for places in (lasting, writable):
        files = [path for path in files if any(is_within(path, place) for place in places)]
    if files:
        shown = ", ".join(files[:3]) + ", …" * bool(files[3:])
        service.note("left out", f"what it saves in {shown}: move that into the volume, or mount it with `:ro`")


def drop_stored_secrets(service: Service) -> None:
    """Docker would write a secret file into the volume that has its path."""
    lasting = [place for place, volume in service.fields["volumes"].items() if volume["kind"] != "temporary"]
    for path, file in list(service.fields["files"].items()):
        if isinstance(file, dict) and "secret" in file and any(is_within(path, place) for place in lasting):
            del service.fields["files"][path]
            service.note("left out", f"{path}: on a Docker host, a secret or binary file cannot be inside a volume")
