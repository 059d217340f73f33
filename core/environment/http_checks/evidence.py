"""Gathers the evidence that visitors are served, and adds it to the status of the components as conditions."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial

from core.api.health import MACHINES_ANSWER, NONE_ANSWERS, own_conditions
from core.api.status import OUT_OF_REACH, SERVED, ApplicationStatus, ComponentStatus, ConditionStatus, Health
from core.cluster.health.conditions import ready_condition
from core.environment.context import EnvironmentContext
from core.environment.http_checks.checking import Finding, check_routes
from core.environment.http_checks.outside import View, look_from_here, rule_against_everybody
from core.environment.http_checks.pod_network import pod_network_conditions
from core.environment.http_checks.rate_limits import AT_ONCE, RateLimit
from core.environment.http_checks.route import Route
from core.environment.http_checks.routes import find_routes
from core.support.cleaning import clean_line
from core.support.redact import redact
from core.support.spelling import counted

_SHOWN = 3
_MAX_LOOKS = 4
_WORST_FIRST: tuple[Health, ...] = ("down", "degraded", "well")


@dataclass(frozen=True, slots=True)
class Evidence:
    """The findings of all routes, their `views` from this computer, and each cluster's condition of its `network`."""

    findings: Sequence[Finding] = ()
    views: Sequence[View] = ()
    network: Mapping[str, tuple[ConditionStatus, ...]] = field(default_factory=dict)


async def gather_evidence(context: EnvironmentContext, pace: RateLimit | None = None) -> Evidence:
    """Send all requests side by side, after `context.observe`."""
    networks = asyncio.gather(*(pod_network_conditions(context, cluster) for cluster in context.clusters.values()))
    pace = pace or AT_ONCE
    (findings, views), conditions = await asyncio.gather(pace.round(partial(_visit, context, pace)), networks)
    return Evidence(findings, views, dict(zip(context.clusters, conditions, strict=True)))


async def _visit(context: EnvironmentContext, pace: RateLimit) -> tuple[list[Finding], list[View]]:
    routes = await find_routes(context)
    findings, views = await asyncio.gather(check_routes(context, routes, pace), look_from_here(context, routes, pace))
    by_route = {view.route: view for view in views}
    closed = [each for each in findings if each.health == "well" and _is_closed(by_route.get(each.route))]
    blocked = await asyncio.gather(*(_blocked(context, each, by_route[each.route]) for each in closed[:_MAX_LOOKS]))
    corrected = {finding.route: finding for finding in blocked}
    return [corrected.get(each.route) or _seen_from_here(context, each, by_route) for each in findings], views


def _is_closed(view: View | None) -> bool:
    return view is not None and not any(map(view.is_open, view.answers))


async def _blocked(context: EnvironmentContext, finding: Finding, view: View) -> Finding:
    """A route that fails from here is down if each entrance's own firewall stops everybody."""
    rules = await asyncio.gather(*(rule_against_everybody(context, view.route, entrance) for entrance in view.answers))
    return Finding(view.route, "down", rules[0]) if all(rules) else finding


def _seen_from_here(context: EnvironmentContext, finding: Finding, views: Mapping[Route, View]) -> Finding:
    """Where no entrance answers over SSH, the view from here is the only evidence.

    It shows an outage only if other machines of the cluster answer; if none does, the cluster's condition says so.
    """
    view = views.get(finding.route)
    if (
        finding.health != "unknown"
        or view is None
        or any(entrance.machine in context.facts for entrance in view.answers)
    ):
        return finding
    if through := tuple(entrance.machine for entrance in view.answers if view.is_open(entrance)):
        return Finding(view.route, "well", through=through)
    names = ", ".join(entrance.machine for entrance in view.answers)
    cause = f"no answer from {names}, neither over SSH nor on port {view.route.port}"
    cluster = context.clusters.get(view.route.site)
    return Finding(view.route, "down", cause) if cluster and cluster.boot_ids else finding


def still_valid(evidence: Evidence, components: Sequence[ComponentStatus], pace: RateLimit | None) -> Evidence:
    """The evidence without the failures of applications that had no ready replica then: they may have one by now."""
    now = frozenset((part.name, each.name) for part in components for each in part.applications if not each.reachable)
    then = (pace or AT_ONCE).unready_at_check(now)

    def is_valid(finding: Finding) -> bool:
        return finding.health == "well" or (finding.route.component, finding.route.application) not in then

    return replace(evidence, findings=[*filter(is_valid, evidence.findings)])


def with_evidence(
    components: Sequence[ComponentStatus], evidence: Evidence, environment: str
) -> tuple[ComponentStatus, ...]:
    """The components of an environment, with the conditions that the evidence gives."""
    deploy = f"run `gondolier deploy {environment}`"
    return tuple(_with_conditions(component, evidence, deploy) for component in components)


def _with_conditions(component: ComponentStatus, evidence: Evidence, deploy: str) -> ComponentStatus:
    network = evidence.network
    lost = {application.name for application in component.applications if not application.reachable}
    # The component's own conditions tell more about an application without a ready replica.
    findings = [each for each in evidence.findings if each.route.component == component.name]
    findings = [each for each in findings if each.route.application not in lost]
    working = {finding.route for finding in findings if finding.health != "down"}
    views = [view for view in evidence.views if view.route in working]
    conditions = (
        *network.get(component.name, ()),
        *_served(findings, views, network.get(component.cluster, ()), deploy),
        *_out_of_reach(views),
    )
    return replace(
        component,
        conditions=(
            *_own_conditions(component, evidence),
            *(replace(each, message=_safe(each.message)) for each in conditions),
        ),
        applications=tuple(_as_visited(application, findings) for application in component.applications),
    )


def _as_visited(application: ApplicationStatus, findings: Sequence[Finding]) -> ApplicationStatus:
    own = [finding for finding in findings if finding.route.application == application.name]
    return replace(
        application,
        reachable=application.reachable and not any(finding.health == "down" for finding in own),
        served=next((health for health in _WORST_FIRST if any(each.health == health for each in own)), "unknown"),
        answer_seconds=max((round(each.seconds, 4) for each in own if each.seconds is not None), default=None),
    )


def _own_conditions(component: ComponentStatus, evidence: Evidence) -> Sequence[ConditionStatus]:
    """Machines that serve visitors are not down, even if none of them answers over SSH: they only cannot be seen."""
    is_serving = any(each.route.site == component.name and each.health == "well" for each in evidence.findings)
    if not (is_serving and any(condition.reason == NONE_ANSWERS for condition in component.conditions)):
        return component.conditions
    message = "visitors are served, but SSH gets no answer; check sshd, and the firewalls on the way"
    unseen = ConditionStatus(MACHINES_ANSWER, "Unknown", "CannotLook", message)
    others = [unseen if each.reason == NONE_ANSWERS else each for each in own_conditions(component)]
    return ready_condition(others), *others


def _served(
    findings: Sequence[Finding], views: Sequence[View], network: Sequence[ConditionStatus], deploy: str
) -> tuple[ConditionStatus, ...]:
    for health, reason in (("down", "Unreachable"), ("degraded", "PartlyServed")):
        if failing := [finding for finding in findings if finding.health == health]:
            message = _causes(failing, deploy, by_name=len({each.route.application for each in findings}) > 1)
            behind = (each.message for each in network if each.status == "False" and not failing[0].gap)
            further = [text for text in behind if text.rpartition("; ")[2] not in message]
            return (ConditionStatus(SERVED, "False", reason, "; ".join([message, *further])),)
    if unsent := [finding.cause for finding in findings if finding.health == "unknown" and finding.cause]:
        return (ConditionStatus(SERVED, "Unknown", "CannotLook", unsent[0]),)
    served = [finding for finding in findings if finding.health == "well"]
    return (ConditionStatus(SERVED, "True", "Answers", _answers(served, views)),) if served else ()


def _causes(failing: Sequence[Finding], deploy: str, *, by_name: bool) -> str:
    """Each cause once, after the places that it affects; `by_name` names their application, too."""
    by_cause: dict[str, list[Finding]] = {}
    for finding in failing:
        by_cause.setdefault(f"{finding.cause}; {deploy}" if finding.gap else finding.cause, []).append(finding)
    shown = list(by_cause.items())[:_SHOWN]
    return "; ".join(f"{_owner(findings) if by_name else ''}{_places(findings)}: {cause}" for cause, findings in shown)


def _owner(findings: Sequence[Finding]) -> str:
    """The name of the application before its places, if the findings have only one."""
    first, *others = {finding.route.application for finding in findings}
    return "" if others else f"{first} at "


def _answers(served: Sequence[Finding], views: Sequence[View]) -> str:
    through = dict.fromkeys(name for finding in served for name in finding.through)
    from_here = ", and from here" if views and not any(view.problem for view in views) else ""
    verb = "answers" if len({finding.route.place for finding in served}) == 1 else "answer"
    return f"{_places(served)} {verb} at {', '.join(through)}{from_here}"


def _places(findings: Sequence[Finding]) -> str:
    places = list(dict.fromkeys(finding.route.place for finding in findings))
    return ", ".join(places) if len(places) <= _SHOWN else counted(len(places), "port")


def _out_of_reach(views: Sequence[View]) -> tuple[ConditionStatus, ...]:
    problems = list(dict.fromkeys(view.problem for view in views if view.problem))
    return (
        (ConditionStatus(OUT_OF_REACH, "True", "FromThisComputer", "; ".join(problems[:_SHOWN])),) if problems else ()
    )


def _safe(message: str) -> str:
    return redact(clean_line(message))
