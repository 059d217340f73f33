"""What to change outside an environment after a restore has given it other public addresses."""

from __future__ import annotations

from collections.abc import Collection

from core.cluster.dns_records import dns_records, gateways_ipv6
from core.environment.checks.permitted_changes import deployed_declaration
from core.environment.context import EnvironmentContext
from core.environment.http_checks.routes import entrances, find_routes


def public_addresses(context: EnvironmentContext) -> set[str]:
    """The addresses at which visitors may know the environment, from its records alone."""
    records = context.store.machines.list(context.name)
    deployed = deployed_declaration(context.store, context.name)
    shared = [cluster.gateways.address for cluster in deployed.clusters()] if deployed else []
    return {address for address in (*(record.floating or record.address for record in records), *shared) if address}


async def address_changes(context: EnvironmentContext, former: Collection[str]) -> list[str]:
    """The DNS records and the ports whose addresses are not all among the `former` ones, as lines for the user."""
    records, ports = dict[str, None](), dict[str, None]()
    for route in await find_routes(context):
        addresses = sorted({entrance.public for entrance in entrances(context, route)})
        if not route.port or all(address in former for address in addresses):
            continue
        if route.host:
            records |= dict.fromkeys(_records(route.host, addresses, gateways_ipv6(context.clusters[route.site])))
        else:
            ports[f"{route.name}: {', '.join(f'{address}:{route.port}' for address in addresses)}"] = None
    return [*_listed("these ports have a new address:", ports), *_listed("change these DNS records:", records)]


def _records(host: str, addresses: Collection[str], ipv6: Collection[str]) -> list[str]:
    """A forgotten AAAA record would send visitors and the certificate authority to the former machine."""
    return dns_records(host, addresses, ipv6) + ([] if ipv6 else [f"delete `{host}. AAAA`, if there is one"])


def _listed(title: str, lines: Collection[str]) -> list[str]:
    return [title, *(f"  {line}" for line in lines)] if lines else []
