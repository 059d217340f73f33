"""Asks a copy whether it has started, as a kubelet would. The caller is in the copy's network namespace."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence

from core.agent.common.probe import Request, ask
from core.agent.common.records import JSON

Execute = Callable[[Sequence[str], float], str]
"""Runs a command in the container for at most some seconds; returns why it has failed, or ""."""

_LEAST_PATIENCE, _SECONDS_PER_BYTE, _LEAST_TIMEOUT = 60, 60 / 1e9, 10


def probes_of(declared: JSON) -> list[JSON]:
    """The probes that must all pass: those for start-up and readiness, or else that for liveness."""
    probes = [declared[key] for key in ("startupProbe", "readinessProbe") if key in declared]
    return probes or [declared[key] for key in ("livenessProbe",) if key in declared]


def ports_of(declared: JSON) -> list[int]:
    return [port["containerPort"] for port in declared.get("ports", ()) if port.get("protocol", "TCP") == "TCP"]


def patience(declared: JSON, size: int) -> float:
    """The seconds that a start may take: what its probes allow, a minute, and one for each GB that it may recover."""
    allowed = sum(
        probe.get("initialDelaySeconds", 0) + probe.get("periodSeconds", 10) * probe.get("failureThreshold", 3)
        for probe in probes_of(declared)
    )
    return float(allowed + _LEAST_PATIENCE + size * _SECONDS_PER_BYTE)


def failure(declared: JSON, address: str, variables: Mapping[str, str], execute: Execute) -> str:
    """Why the container does not count as started now, or "". Without a probe, one of its ports must be open."""
    if probes := probes_of(declared):
        failures = (_probe_failure(probe, declared, address, variables, execute) for probe in probes)
        return next((f"its probe fails: {reason}" for reason in failures if reason), "")
    ports = ports_of(declared)
    if ports and not any(
        answer.served for answer in ask([Request(address, port, timeout=_LEAST_TIMEOUT) for port in ports])
    ):
        return f"nothing listens on port {' or '.join(map(str, ports))}"
    return ""


def _probe_failure(probe: JSON, declared: JSON, address: str, variables: Mapping[str, str], execute: Execute) -> str:
    """A copy gets less of the processors than production, so it has more time. Of gRPC, only the port is tried."""
    timeout = max(probe.get("timeoutSeconds", 1), _LEAST_TIMEOUT)
    if "exec" in probe:
        return execute([expand(word, variables) for word in probe["exec"]["command"]], timeout)
    action = probe.get("httpGet") or probe.get("tcpSocket") or probe["grpc"]
    named = {port.get("name"): port["containerPort"] for port in declared.get("ports", ())}
    host, port = action.get("host") or address, named.get(action["port"], action["port"])
    request = Request(host, int(port), timeout=timeout)
    if "httpGet" in probe:
        request = request._replace(**_as_kubelet(action))
    (answer,) = ask([request])
    return "" if answer.passes_probe else f"{f'GET {request.path} on ' * bool(request.path)}port {port}: {answer.text}"


def _as_kubelet(action: JSON) -> JSON:
    """The fields of an HTTP probe's request."""
    headers = [(header["name"], header["value"]) for header in action.get("httpHeaders", ())]
    return {
        "path": "/" + action.get("path", "").removeprefix("/"),
        "tls": action.get("scheme") == "HTTPS",
        "headers": [("User-Agent", "kube-probe/rehearsal"), ("Accept", "*/*"), *headers],
    }


def expand(word: str, variables: Mapping[str, str]) -> str:
    """`$(NAME)` replaced as in Kubernetes: an unknown name stays, and `$$` is `$`."""
    return re.sub(r"\$\$|\$\(([^)]*)\)", lambda at: "$" if at[0] == "$$" else variables.get(at[1], at[0]), word)
