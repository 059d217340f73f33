"""The providers in a document: one module and one member of the union below for each.

These are only their fields and checks; the code that creates machines is in `core.providers`.
"""

from __future__ import annotations

from typing import Annotated

from pydantic import Field

from core.model.schema.providers.base import ProviderModel, Reach
from core.model.schema.providers.inventory import Inventory, InventoryMachine
from core.model.schema.providers.kubeconfig import Kubeconfig
from core.model.schema.providers.nspawn import Nspawn
from core.model.schema.providers.openstack import Bastion, OpenStack
from core.model.schema.providers.simulated import Simulated

__all__ = [
    "Bastion",
    "Inventory",
    "InventoryMachine",
    "Kubeconfig",
    "Nspawn",
    "OpenStack",
    "Provider",
    "ProviderModel",
    "Reach",
    "Simulated",
]

Provider = Annotated[
    Nspawn | Inventory | Simulated | OpenStack | Kubeconfig,
    Field(
        discriminator="kind",
        description="a mapping whose kind is one of nspawn, inventory, simulated, openstack, kubeconfig",
    ),
]
