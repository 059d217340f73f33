"""What is inside the images of a Django project and its database: Debian 13's packages with all that they need."""

from __future__ import annotations

import subprocess
from pathlib import Path

from tests.mirror import debian, systems
from tests.mirror.recipes import put_file

POSTGRES = "usr/lib/postgresql/17"
VARIABLES = ("DJANGO_SETTINGS_MODULE=shop.settings", "PYTHONPATH=/srv", "GUNICORN_CMD_ARGS=--bind=0.0.0.0:8000")


def django(root: Path) -> None:
    """Django with Gunicorn and psycopg2, and the project `shop`."""
    _system(root, "python3-django", "python3-psycopg2", "gunicorn")
    for name in ("settings", "wsgi"):
        put_file(f"django-{name}", root / f"srv/shop/{name}.py")
    (root / "srv/shop/migrations").mkdir()
    for package in ("shop", "shop/migrations"):
        (root / "srv" / package / "__init__.py").touch()
    # The layer's files lose their times, by which Python would find these outdated.
    compiling = ["python3", "-m", "compileall", "-q", "--invalidation-mode=unchecked-hash"]
    subprocess.run(["chroot", root, *compiling, "/usr/lib/python3", "/usr/lib/python3.13"], check=True)


def postgres(root: Path) -> None:
    """PostgreSQL with its client."""
    _system(root, "postgresql-17")
    with (root / "etc/passwd").open("a") as users, (root / "etc/group").open("a") as groups:
        users.write("postgres:x:999:999::/:/bin/sh\n")
        groups.write("postgres:x:999:\n")
    put_file("postgres-entrypoint", root / "usr/local/bin/docker-entrypoint.sh")


def _system(root: Path, *packages: str) -> None:
    systems.unpack("trixie", packages, root, dependencies=True)
    for folder in ("lib", "lib64"):
        (root / folder).symlink_to(f"usr/{folder}")
    (root / "bin").mkdir()
    debian.add_basics(root)
    debian.add_shell(root)
