"""The part of a deployment's order that is about the machines' nftables rules; `deployment` says how to read it."""

from __future__ import annotations

from core.environment.order import conditions as when
from core.environment.order import node_filters as on
from core.environment.order.rule import AFTER, REQUIRES, Only, Rule
from core.model.phases import Extent
from core.model.phases import Phase as P

# fmt: off
_ALL_NODES, _ALL_SITES = Extent.COMPONENT, Extent.ENVIRONMENT

PROTECTION_RULES = (
    # The rules that keep other machines from pods and Services
    Rule(P.INTERNAL, REQUIRES, P.SYSTEM, "The system's packages include nftables."),
    Rule(P.INTERNAL, AFTER, Only(P.CREATE, on.being_made), "The rules list all machines' addresses.",
         across=_ALL_NODES),
    Rule((Only(P.KUBELET, on.not_in_service), P.REMOVE_CONTAINERS), REQUIRES, P.INTERNAL,
         "No pod or container starts unprotected."),
    Rule(Only(P.KUBELET, on.not_in_service), AFTER, Only(P.INTERNAL, on.answering),
         "The other machines must admit a new one before it has pods.", across=_ALL_NODES),
    Rule((P.FENCE, P.NEW_FENCE), AFTER, P.INTERNAL, "Otherwise, both steps would install the rules' service at once."),
    Rule(P.INTERNAL_AFTER_REMOVAL, REQUIRES, P.INTERNAL, "The two steps write the same nftables rules."),
    Rule(P.INTERNAL_AFTER_REMOVAL, AFTER, P.DELETE_MACHINE, "A machine is admitted until it has left.",
         across=_ALL_NODES),

    # The firewall
    Rule(P.FIREWALL, REQUIRES, P.SYSTEM, "The system's packages include nftables."),
    Rule(P.FIREWALL, AFTER, P.INTERNAL, "Otherwise, both steps would install the rules' service at once."),
    Rule(P.FIREWALL, AFTER, P.CREATE, "The rules list the addresses of all machines.",
         when=when.firewall, across=_ALL_SITES),
    Rule(Only((P.ETCD, P.KUBELET, P.NODE_PROGRAMS, P.API_PROGRAMS, P.CONTROLLER_PROGRAMS, P.CALICO_PROGRAMS),
              on.not_in_service), AFTER, Only(P.FIREWALL, on.answering), when=when.firewall, across=_ALL_NODES,
         why="The other machines must admit a new one before it copies their programs, and joins."),
    Rule((Only(P.KUBELET, on.not_in_service), P.REMOVE_CONTAINERS), REQUIRES, P.FIREWALL,
         "No pod or container starts on a machine that lacks its firewall.", when=when.firewall),
    Rule(P.REMOVE_OBJECTS, REQUIRES, Only(P.FIREWALL, on.gateway, on.working),
         "No port is published before the firewall limits it.", when=when.firewall),
    Rule(P.DRAIN, AFTER, P.FIREWALL, "A machine that leaves gets no rules after it was cleaned up."),
    Rule(P.FINAL_FIREWALL, REQUIRES, P.FIREWALL, "The two steps write the same nftables rules."),
    Rule(P.FINAL_FIREWALL, AFTER, (P.ENDPOINTS, P.FORMER_GATEWAYS),
         "A port is opened when its number is recorded, and closed when its role is handed over."),
    Rule(P.FINAL_FIREWALL, AFTER, P.DELETE_MACHINE, "A machine is admitted until it has left.", across=_ALL_SITES),
    Rule(P.ALERT_TARGETS, AFTER, P.FINAL_FIREWALL, "The checks need the published ports.", across=_ALL_NODES),
)
