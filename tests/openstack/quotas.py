"""Lowers the project's quotas for the duration of a block."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from tests.openstack.project import Project


@contextmanager
def compute_quota(project: Project, **limits: int) -> Iterator[None]:
    """Change Nova's limits for the project temporarily."""
    demo = project.user.current_project_id
    project.admin.set_compute_quotas(demo, **limits)
    try:
        yield
    finally:
        project.admin.delete_compute_quotas(demo)


@contextmanager
def network_quota(project: Project, **limits: int) -> Iterator[None]:
    """Change Neutron's limits for the project temporarily."""
    demo = project.user.current_project_id
    project.admin.set_network_quotas(demo, **limits)
    try:
        yield
    finally:
        project.admin.delete_network_quotas(demo)
