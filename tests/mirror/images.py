"""Make the container images the tests' clusters run, as OCI layouts in the cache.

Run as ``python -m tests.mirror.images [name ...]``; without names all images are made, except those of other minors.
"""

from __future__ import annotations

import argparse
import sys
import tempfile
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

from tests.mirror import application_recipes, build, django_recipes, oci, recipes, store
from tests.mirror.components import COMPONENTS, OTHER_MINORS

PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"


@dataclass(frozen=True)
class Image:
    """An image: its name with the original host, what fills it, what it runs."""

    repository: str
    fill: Callable[[Path], None]
    version_of: str
    tag_prefix: str = ""
    command: tuple[str, ...] = ()
    entrypoint: tuple[str, ...] = ()
    path: str = PATH
    folder: str = "/"
    components: tuple[str, ...] = ()
    variables: tuple[str, ...] = ()
    user: str = ""
    volumes: tuple[str, ...] = ()
    ports: tuple[str, ...] = ()

    @property
    def tag(self) -> str:
        """Return the tag, which is the version as the publisher writes it."""
        return f"{self.tag_prefix}{store.versions()[self.version_of]}"

    @property
    def reference(self) -> str:
        """Return the full name, as a manifest would have it."""
        return f"{self.repository}:{self.tag}"

    @property
    def settings(self) -> oci.Json:
        """Return what the runtime is told to run."""
        variables = [f"PATH={self.path}", *self.variables]
        settings: oci.Json = {"Env": variables, "Cmd": list(self.command), "WorkingDir": self.folder}
        settings |= {"User": self.user} if self.user else {}
        for name, keys in {"Volumes": self.volumes, "ExposedPorts": self.ports}.items():
            settings |= {name: {key: {} for key in keys}} if keys else {}
        return settings | ({"Entrypoint": list(self.entrypoint)} if self.entrypoint else {})


IMAGES: dict[str, Image] = {
    "pause": Image("registry.k8s.io/pause", recipes.pause, "pause", entrypoint=("/pause",), components=("pause",)),
    "coredns": Image(
        "registry.k8s.io/coredns/coredns",
        recipes.coredns,
        "coredns",
        "v",
        entrypoint=("/coredns",),
        ports=("53/tcp", "53/udp"),
        components=("coredns",),
    ),
    "metrics-server": Image(
        "registry.k8s.io/metrics-server/metrics-server",
        recipes.metrics_server,
        "metrics-server",
        "v",
        entrypoint=("/metrics-server",),
        user="65534",
        components=("metrics-server",),
    ),
    "local-path": Image(
        "docker.io/rancher/local-path-provisioner", recipes.local_path, "local-path", "v", components=("local-path",)
    ),
    "traefik": Image(
        "docker.io/library/traefik", recipes.traefik, "traefik", "v", entrypoint=("/traefik",), ports=("80/tcp",)
    ),
    "busybox": Image("docker.io/library/busybox", recipes.busybox, "busybox", command=("sh",)),
    "nginx": Image(
        "docker.io/library/nginx",
        recipes.nginx,
        "nginx",
        command=("nginx", "-g", "daemon off;"),
        entrypoint=("/docker-entrypoint.sh",),
        ports=("80/tcp",),
    ),
    "socat": Image("docker.io/alpine/socat", recipes.socat, "socat", entrypoint=("/usr/bin/socat",)),
    "redis": Image(
        "docker.io/library/redis",
        application_recipes.redis,
        "redis",
        command=("redis-server",),
        folder="/data",
        volumes=("/data",),
        ports=("6379/tcp",),
    ),
    "postgres": Image(
        "docker.io/library/postgres",
        application_recipes.postgres,
        "postgres",
        command=("postgres",),
        entrypoint=("docker-entrypoint.sh",),
        path=f"/{application_recipes.POSTGRES}/bin:{PATH}",
        volumes=("/var/lib/postgresql/data",),
        ports=("5432/tcp",),
    ),
    "mariadb": Image(
        "docker.io/library/mariadb",
        application_recipes.mariadb,
        "mariadb",
        command=("mariadbd",),
        entrypoint=("docker-entrypoint.sh",),
        volumes=("/var/lib/mysql",),
        ports=("3306/tcp",),
    ),
    "httpd": Image(
        "docker.io/library/httpd",
        application_recipes.httpd,
        "httpd",
        command=("httpd-foreground",),
        folder="/usr/local/apache2",
        ports=("80/tcp",),
    ),
    "php": Image(
        "docker.io/library/php",
        application_recipes.php,
        "php",
        command=("php", "-a"),
        entrypoint=("docker-php-entrypoint",),
    ),
    "miniflux": Image(
        "docker.io/miniflux/miniflux",
        application_recipes.miniflux,
        "miniflux",
        command=("/usr/bin/miniflux",),
        variables=("LISTEN_ADDR=0.0.0.0:8080",),
        user="65534",
        ports=("8080/tcp",),
    ),
    "calico-node": Image(
        "quay.io/calico/node",
        recipes.calico_node,
        "calico",
        "v",
        command=("start_runit",),
        components=("calico",),
    ),
    "calico-cni": Image(
        "quay.io/calico/cni",
        recipes.calico_cni,
        "calico",
        "v",
        command=("/opt/cni/bin/install",),
        path=f"/opt/cni/bin:{PATH}",
        components=("calico", "cni"),
    ),
    "calico-kube-controllers": Image(
        "quay.io/calico/kube-controllers",
        recipes.calico_controllers,
        "calico",
        "v",
        entrypoint=("/usr/bin/kube-controllers",),
        components=("calico",),
    ),
}

# The same programs under the tags that the row of another minor asks for.
IMAGES |= {f"{name}-1.35": replace(IMAGES[name], version_of=f"{name}-1.35") for name in ("pause", "coredns")}

USUAL = tuple(name for name in IMAGES if not name.endswith(OTHER_MINORS))
"""The images of the row that most tests use; the others are made only if they are named."""

IMAGES["django"] = Image(
    "docker.io/library/django",
    django_recipes.django,
    "django",
    command=("gunicorn", "shop.wsgi"),
    variables=django_recipes.VARIABLES,
)
IMAGES["postgres-trixie"] = replace(
    IMAGES["postgres"],
    fill=django_recipes.postgres,
    version_of="postgres-trixie",
    path=f"/{django_recipes.POSTGRES}/bin:{PATH}",
)

BLOG = {
    f"{name}-{age}": Image(
        f"docker.io/library/{name}",
        partial(recipe, updated=age == "updated"),
        f"debian-{age}",
        command=(command,),
        entrypoint=entrypoint,
        volumes=(volume,),
        ports=(port,),
    )
    for name, recipe, command, entrypoint, volume, port in (
        ("wordpress", application_recipes.wordpress, "apache2-foreground", (), "/var/www/html", "80/tcp"),
        (
            "mariadb",
            application_recipes.mariadb_13,
            "mariadbd",
            ("docker-entrypoint.sh",),
            "/var/lib/mysql",
            "3306/tcp",
        ),
    )
    for age in ("released", "updated")
}
"""Two versions each of whole systems, which are large, and so are made only for their own suite."""

IMAGES |= BLOG


def key_of(image: Image) -> str:
    """Name an image's contents by everything of ours that decides them."""
    builds = [build.programs_of(name).name.encode() for name in image.components]
    names = ("images.py", "recipes.py", "application_recipes.py", "django_recipes.py", "debian.py", "oci.py")
    ours = [store.HERE / name for name in names]
    ours += sorted((store.HERE / "files").iterdir())
    return store.short_key(image.reference.encode(), *builds, *(file.read_bytes() for file in ours))


def make(name: str, key: str) -> None:
    """Fill a root file system in a temporary folder of the cache and write the layout from it."""
    image = IMAGES[name]
    with (
        tempfile.TemporaryDirectory(prefix=".rootfs.", dir=store.cache()) as rootfs,
        store.new_folder(store.image_layout(name)) as layout,
    ):
        image.fill(Path(rootfs))
        oci.write_layout(Path(rootfs), layout, image.tag, image.settings)
        (layout / "key").write_text(key)


def ensure(name: str) -> str:
    """Make an image with the programs it needs unless it is there, and say which it was."""
    for component in IMAGES[name].components:
        build.ensure(COMPONENTS[component])
    key, mark = key_of(IMAGES[name]), store.image_layout(name) / "key"
    if mark.exists() and mark.read_text() == key:
        return "ready"
    make(name, key)
    return "made"


def main(arguments: Sequence[str] | None = None) -> int:
    """Make the named images, or the usual ones."""
    parser = argparse.ArgumentParser(prog="python -m tests.mirror.images", description=__doc__)
    parser.add_argument("image", nargs="*", help=", ".join(IMAGES))
    names = parser.parse_args(arguments).image or USUAL
    unknown = [name for name in names if name not in IMAGES]
    if unknown:
        parser.error(f"unknown: {', '.join(unknown)}")
    with store.exclusive():
        for name in names:
            started, outcome = time.monotonic(), ensure(name)
            print(f"{IMAGES[name].reference} {outcome} {time.monotonic() - started:.0f} s", flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
