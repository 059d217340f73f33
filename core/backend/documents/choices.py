"""Choices for forms, from the cloud's API."""

from __future__ import annotations

import asyncio

from core.api.home.choices import CloudChoices

RETRY_SECONDS = 10.0
"""Seconds to retry a cloud that is busy or away, while the user waits at a form."""

TIMEOUT = 15
"""Seconds that one request may take."""


def _import_library() -> None:
    """The cloud's library takes most of a second to import, which an event loop must not wait for."""
    import core.providers.openstack.client.calls  # noqa: F401


async def cloud_choices(cloud: str, region: str | None = None, project: str | None = None) -> CloudChoices:
    """Flavors, images, key pairs, zones, networks and quotas of a project, asked for side by side.

    Raises:
        Refusal: there is no such cloud, or it does not accept the login. Transient: it does not answer.
    """
    await asyncio.to_thread(_import_library)
    from core.providers.openstack.client.calls import Calls
    from core.providers.openstack.client.login import CloudLogin
    from core.providers.openstack.objects.listing import network_row
    from core.providers.openstack.objects.offerings import Offerings
    from core.providers.openstack.preflight.quotas import quotas

    calls = Calls(CloudLogin(cloud, region, project, TIMEOUT), retry_timeout=RETRY_SECONDS)
    catalogue = Offerings(calls)
    try:
        flavors, images, key_pairs, zones, networks, limits = await asyncio.gather(
            catalogue.flavors(),
            catalogue.images(),
            catalogue.key_pairs(),
            catalogue.zones(),
            calls.query(lambda connection: [network_row(network) for network in connection.network.networks()]),
            quotas(calls),
        )
    finally:
        await calls.close()
    return CloudChoices(
        flavors=tuple(flavors),
        images=tuple(images),
        key_pairs=tuple(key_pairs),
        zones=tuple(zones),
        networks=tuple(sorted(network.name for network in networks if not network.external)),
        external_networks=tuple(sorted(network.name for network in networks if network.external)),
        quotas=tuple(limits),
    )
