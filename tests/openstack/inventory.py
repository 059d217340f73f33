"""Lists everything in a project without using the product, to check that nothing is left behind.

python -m tests.openstack.inventory CLOUDS.YAML [CLOUD]
"""

from __future__ import annotations

import json
import sys
from pathlib import Path
from typing import Any

import openstack
import openstack.config

_NETWORK = ("networks", "subnets", "routers", "ports", "ips", "security_groups")


def inventory(clouds: Path, cloud: str = "testbed") -> dict[str, list[str]]:
    """All objects by kind, each with its id and relevant fields."""
    loader = openstack.config.OpenStackConfig(config_files=[str(clouds)], load_envvars=False)
    connection: Any = openstack.connection.Connection(config=loader.get_one(cloud=cloud))
    try:
        return _list_objects(connection)
    finally:
        connection.close()


def _list_objects(connection: Any) -> dict[str, list[str]]:
    project = connection.current_project_id
    by_kind = {
        "servers": [
            f"{server.id} {server.name} {server.status}" for server in connection.compute.servers(details=True)
        ],
        "server_groups": [f"{group.id} {group.name}" for group in connection.compute.server_groups()],
        "key_pairs": [key_pair.name for key_pair in connection.compute.keypairs()],
    }
    for kind in _NETWORK:
        by_kind[kind] = [_describe(resource) for resource in getattr(connection.network, kind)(project_id=project)]
    rules = connection.network.security_group_rules(project_id=project)
    by_kind["security_group_rules"] = [
        f"{rule.id} {rule.protocol} {rule.port_range_min}-{rule.port_range_max} {rule.remote_ip_prefix}"
        for rule in rules
    ]
    return {kind: sorted(rows) for kind, rows in by_kind.items()}


def _describe(resource: Any) -> str:
    facts = (
        resource.id,
        resource.name,
        getattr(resource, "floating_ip_address", None),
        getattr(resource, "port_id", None),
    )
    return " ".join(str(fact) for fact in facts if fact)


if __name__ == "__main__":
    print(json.dumps(inventory(Path(sys.argv[1]), *sys.argv[2:3]), indent=2))
