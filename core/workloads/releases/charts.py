"""The charts of releases as archives in the cache: from the home, a bundle, a repository or a registry."""

from __future__ import annotations

import asyncio
import base64
import hashlib
import io
import json
from collections.abc import Mapping
from functools import partial
from pathlib import Path

from core.machines.bundle.archive import Bundle
from core.model.attachments.content import ChartFiles, Content, ContentOf
from core.model.parsing.yaml_writer import to_yaml
from core.model.schema.declaration import Declaration
from core.model.schema.release import OCI, HelmRelease
from core.store.keys import write_private
from core.store.secrets import read_secret
from core.store.surroundings import surroundings
from core.support.errors import Refusal, Trouble
from core.support.redact.known import KnownSecrets
from core.support.scratch import scratch_directory
from core.support.tar import tarfile
from core.workloads.releases.helm import run_helm

_DOWNLOAD_SECONDS = 300.0


class Charts:
    """The charts and stored files of one document; `digests` are its `attachments`.

    A version of a chart is downloaded once. With a bundle, nothing is downloaded.
    """

    def __init__(self, cache: Path, digests: Mapping[str, str], stored: ContentOf, bundle: Bundle | None) -> None:
        self._cache = cache
        self._digests = digests
        self._stored = stored
        self._bundle = bundle

    def of(self, document: Declaration) -> Charts:
        """The charts of another document of the same environment."""
        return Charts(self._cache, document.attachments, self._stored, self._bundle)

    def content(self, path: str) -> Content | None:
        """What is stored for a path of the document."""
        return self._stored(self._digests[path])

    def identity(self, release: HelmRelease) -> str:
        """A text that is the same exactly for the same chart, and fit for the name of a file."""
        source = self._digests[release.chart] if release.is_local else release.source
        return hashlib.sha256(source.encode()).hexdigest()

    def member(self, release: HelmRelease) -> str:
        """The name of a downloaded chart in a bundle."""
        return f"charts/{self.identity(release)}.tgz"

    def is_missing_in_bundle(self, release: HelmRelease) -> bool:
        return bool(self._bundle and not release.is_local and self.member(release) not in self._bundle.index.members)

    async def archive(self, release: HelmRelease) -> Path:
        """The chart's file.

        Raises:
            Refusal: it cannot be downloaded, or the bundle lacks it.
        """
        file = self._cache / f"{self.identity(release)}.tgz"
        if not file.exists():
            self._cache.mkdir(parents=True, exist_ok=True)
            with scratch_directory(self._cache) as folder:
                write_private(file, await self._fetch(release, folder))
        return file

    async def _fetch(self, release: HelmRelease, folder: Path) -> bytes:
        if release.is_local and isinstance(chart := self.content(release.chart), ChartFiles):
            return await asyncio.to_thread(_packed, chart)
        if self._bundle is not None:
            return b"".join(self._bundle.chunks(self.member(release)))
        try:
            await _pull(release, folder)
        except Trouble as trouble:
            what = f"the chart {release.source} cannot be downloaded: {trouble.what}"
            raise Refusal(what, where=release.name, fix=trouble.fix) from None
        return next(folder.glob("*.tgz")).read_bytes()


def _packed(chart: ChartFiles) -> bytes:
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w:gz") as archive:
        for name, content in chart.files.items():
            member = tarfile.TarInfo(f"chart/{name}")
            member.size = len(content)
            archive.addfile(member, io.BytesIO(content))
    return packed.getvalue()


async def _pull(release: HelmRelease, folder: Path) -> None:
    """A login is passed in Helm's own files, because every user of this computer can read a command line."""
    login = (
        {"username": release.login.username, "password": read_secret(release.login.password)} if release.login else {}
    )
    secrets = KnownSecrets([login["password"]] if login else ())
    variables = {} if surroundings().is_own else _without_own_logins(folder / "nobody")
    helm = partial(run_helm, where=release.name, secrets=secrets, timeout=_DOWNLOAD_SECONDS, variables=variables)
    if release.repository is None:
        chart, flags = release.chart, _registry_flags(release.chart, login, folder)
    else:
        chart, flags = f"source/{release.chart}", _repository_flags(release.repository, login, folder)
        await helm("repo", "update", *flags)
    await helm("pull", chart, "--version", str(release.version), "--destination", str(folder), *flags)


def _without_own_logins(folder: Path) -> dict[str, str]:
    """The environment variables that keep Helm from using its user's logins, plug-ins and content cache.

    A repository's index may point at any registry, plug-in or digest.

    Helm falls back to Docker's file, and to the system's key ring for a file without entries (helm/helm,
    pkg/registry/client.go, `NewClient`; oras-go, registry/remote/credentials/store.go). Helm 4 serves a digest from its
    content cache without asking anybody (pkg/downloader/chart_downloader.go, `DownloadTo`).
    """
    write_private(logins := folder / "config.json", json.dumps({"auths": {"nobody.invalid": {}}}).encode())
    folders = {name: str(folder / name) for name in ("HELM_PLUGINS", "HELM_CONTENT_CACHE")}
    return {"HELM_REGISTRY_CONFIG": str(logins), "DOCKER_CONFIG": str(folder), **folders}


def _repository_flags(url: str, login: Mapping[str, str], folder: Path) -> tuple[str, ...]:
    """Source: helm/helm, pkg/repo/v1/chartrepo.go, `Entry`."""
    settings = folder / "repositories.yaml"
    write_private(settings, to_yaml({"repositories": [{"name": "source", "url": url, **login}]}).encode())
    return "--repository-config", str(settings), "--repository-cache", str(folder / "index")


def _registry_flags(chart: str, login: Mapping[str, str], folder: Path) -> tuple[str, ...]:
    """Write a registry login to a file, and return the flags that make Helm use it.

    The file has the format of `helm registry login` and `docker login`.
    """
    if not login:
        return ()
    host, settings = chart.removeprefix(OCI).partition("/")[0], folder / "registry.json"
    token = base64.b64encode(f"{login['username']}:{login['password']}".encode()).decode()
    # Docker Hub's logins have its first address as their key (oras-go, registry/remote/credentials/registry.go).
    key = "https://index.docker.io/v1/" if host in ("docker.io", "registry-1.docker.io") else host
    write_private(settings, json.dumps({"auths": {key: {"auth": token}}}).encode())
    return "--registry-config", str(settings)
