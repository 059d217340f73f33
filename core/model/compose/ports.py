"""The ports of a service: published only if the file published them, and declared for the siblings that use them."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from core.model.checks.addons import INGRESS_PORTS
from core.model.compose.images import image_facts
from core.model.compose.leftovers import is_cut_off
from core.model.compose.names import host_spans, labelled_texts, mentions
from core.model.compose.project import DATABASES, Data, Project, Service, Target, image_program
from core.model.ports.allocation import RESERVED
from core.model.schema.scope import Protocol

Port = tuple[int, str]

MAX_RANGE = 128
"""The most ports of one protocol that a service gets."""

_HELPERS = {"guacd": 4822, "immich-machine-learning": 3003, "minio": 9000}
"""Servers whose clients have the port built in (the Dockerfiles of guacd and MinIO; immich-charts, values.yaml)."""

_SCHEMES = {"http": 80, "https": 443, "ws": 80, "redis": 6379, "postgres": 5432, "postgresql": 5432, "mysql": 3306}
_SCHEMES |= {"mongodb": 27017, "amqp": 5672, "nats": 4222, "ldap": 389}
_HTTPS = 443
_EVERYWHERE = ("", "0.0.0.0", "::")
_LOOPBACK = ("localhost", "127.0.0.1", "0.0.0.0")
_PROBED = re.compile(rf"(?:{'|'.join(map(re.escape, _LOOPBACK))})(?:[ /]|\W{{1,4}}port\W{{1,3}})(\d{{2,5}})\b")
"""A port that is not part of a URL: `nc -z localhost 80`, `/dev/tcp/localhost/80`, `{host: "localhost", port: 80}`."""


def web_ports(project: Project) -> tuple[list[tuple[str, int]], list[tuple[str, int]]]:
    """The TCP ports that could get a domain, each with its service: the published ones, and the private ones."""
    ports: dict[tuple[str, int], bool] = {}
    for key, spec in project.data["services"].items():
        declared = [(*_port(entry), _is_open(entry, spec, project)) for entry in spec.get("ports", ())]
        private = _exposed(spec.get("expose") or (() if declared else image_facts(spec, project).ports))
        for number, protocol, is_open in (*declared, *((*port, False) for port in private)):
            if protocol == "TCP" and number not in DATABASES.get(image_program(spec), ()):
                ports[key, number] = is_open or ports.get((key, number), False)
    return [port for port in ports if ports[port]], [port for port in ports if not ports[port]]


def own_https(project: Project) -> str:
    """The service that answers at the machine's port 443, such as a proxy with its own certificates; or ""."""
    entries = ((key, spec, entry) for key, spec in project.data["services"].items() for entry in spec.get("ports", ()))
    secure = (each for each in entries if each[2].get("published") == str(_HTTPS) and _port(each[2])[1] == "TCP")
    return next((key for key, spec, entry in secure if _is_open(entry, spec, project)), "")


def _report_proxy(service: Service, project: Project, web: tuple[str, int]) -> None:
    """The ingress controller ends TLS, and speaks plain HTTP to the port that has the domain."""
    is_front = service.key == own_https(project)
    if service.key == web[0] and (is_front or any(entry["target"] == _HTTPS for entry in service.take("ports", ()))):
        service.note("left out", f"its own HTTPS: port {web[1]} gets plain HTTP, which it must not redirect")
    elif is_front:
        service.note("less strict", f"the domain leads past it to {web[0]}, without its rules and logins")


def convert_ports(services: Sequence[Service], project: Project, target: Target) -> None:
    """A number outside goes to the first port that asks for it."""
    taken = {(number, "TCP") for number in INGRESS_PORTS if target.web}
    for service in services:
        ports = _declared(service, project, target, taken)
        if target.web:
            _report_proxy(service, project, target.web)
        _add_usual(service, ports)
        _check_one(service, ports)
        if not target.docker:
            _add_used(service, ports, services)
        service.fields["ports"] = [
            {"port": number, **fields} | ({} if protocol == "TCP" else {"protocol": protocol})
            for (number, protocol), fields in ports.items()
        ]


def _port(entry: Data) -> Port:
    return int(entry["target"]), entry.get("protocol", "tcp").upper()


def _exposed(entries: Sequence[Any]) -> Iterator[Port]:
    for match in filter(None, (re.fullmatch(r"(?:\d+:)?(\d+)(?:-(\d+))?(?:/(\w+))?", str(each)) for each in entries)):
        numbers = range(int(match[1]), min(int(match[2] or match[1]), 65535) + 1)
        yield from ((number, (match[3] or "tcp").upper()) for number in numbers)


def _is_open(entry: Data, spec: Mapping[str, Any], project: Project) -> bool:
    return entry.get("host_ip", "") in _EVERYWHERE and not is_cut_off(spec, project.data.get("networks", {}))


def _declared(service: Service, project: Project, target: Target, taken: set[Port]) -> dict[Port, Data]:
    entries = service.take("ports", ())
    ports: dict[Port, Data] = {port: {} for port in (*map(_port, entries), *_exposed(service.take("expose", ())))}
    _drop_impossible(service, ports)
    if target.web and target.web[0] == service.key:
        ports[target.web[1], "TCP"] = {"scope": "public", "host": target.domain}
    for entry in (entry for entry in entries if _port(entry) in ports):
        if reason := _why_private(service, entry, ports[_port(entry)], project, target):
            service.note("changed", f"port {entry['target']} {reason}")
        else:
            ports[_port(entry)] = {"scope": "public"} | _number(service, entry, ports, target, taken)
    return ports


def _drop_impossible(service: Service, ports: dict[Port, Data]) -> None:
    for protocol in sorted({protocol for _, protocol in ports}):
        numbers = [number for number, other in ports if other == protocol]
        if dropped := numbers[MAX_RANGE if protocol in ("TCP", "UDP") else 0 :]:
            limit = f"a service gets {MAX_RANGE} each of TCP and UDP"
            service.note("left out", f"{len(dropped)} ports of {protocol}, from {dropped[0]} on: {limit}")
        for number in dropped:
            del ports[number, protocol]


def _why_private(service: Service, entry: Data, fields: Data, project: Project, target: Target) -> str:
    """Why an entry of `ports` publishes nothing; "" if it does."""
    published, is_tcp = entry.get("published", ""), _port(entry)[1] == "TCP"
    if "host" in fields:
        return f"is published as {target.domain}, and under no number"
    if fields:
        return f"is published once, and not as {published or 'another number'}"
    if not _is_open(entry, service.spec, project):
        return f"is internal: the file has it only at {entry.get('host_ip') or 'an internal network'}"
    if service.program in DATABASES:
        return "is internal, as a database's should be; `scope: public` opens it to everybody"
    if target.web and is_tcp and published in map(str, INGRESS_PORTS):
        return f"is internal: host names have port {published}; give it a `host` of its own"
    return ""


def _number(service: Service, entry: Data, ports: Mapping[Port, Data], target: Target, taken: set[Port]) -> Data:
    own, protocol = _port(entry)
    if not (number := int(entry.get("published", "").partition("-")[0] or 0)):
        service.note("changed", f"port {own} is published under its own number if that is free, not a random one")
        return {}
    is_siblings = number != own and (number, protocol) in ports and not target.docker
    if is_siblings or (number, protocol) in taken or number in RESERVED[Protocol(protocol)]:
        service.note("changed", f"port {own} cannot have the number {number}; the deployment shows its own")
        return {}
    taken.add((number, protocol))
    return {"published": number}


def _add_usual(service: Service, ports: dict[Port, Data]) -> None:
    """A database has its usual port, unless something may have given it another one."""
    settings = " ".join((*service.env, *service.fields["entrypoint"], *service.fields["command"], *service.texts))
    is_sure = not re.search(r"(?i)port(?![a-z])| -p ", settings)
    for number in DATABASES.get(service.program, ()):
        ports.setdefault((number, "TCP"), {} if is_sure else {"check": False})


def _add_used(service: Service, ports: dict[Port, Data], services: Sequence[Service]) -> None:
    """In a cluster, siblings reach only declared ports. A guess must not count for the health."""
    used = {(number, "TCP") for other in services for number in _asked_for(other, service.name)}
    used |= set(_exposed(service.facts.ports if service.build or services[1:] else ()))
    probe = " ".join(service.fields.get("probe", {}).get("command", ()))
    used |= {(number, "TCP") for name in _LOOPBACK for number in _ports_after(name, probe)}
    used |= {(int(number), "TCP") for number in _PROBED.findall(probe)}
    used |= {(_HELPERS[service.program], "TCP")} if service.program in _HELPERS else set()
    added = sorted(port for port in used - ports.keys() if 0 < port[0] < 65536 and port[1] in ("TCP", "UDP"))[
        :MAX_RANGE
    ]
    ports |= {port: {"check": False} for port in added}
    if not ports and services[1:]:
        _report_unreachable(service, [other for other in services if other is not service])


def _report_unreachable(service: Service, others: Sequence[Service]) -> None:
    if service.runs_once:
        return
    users = [
        other.key
        for other in others
        if service.key in other.spec.get("depends_on", ()) or mentions(other, service.name)
    ]
    if users:
        service.note("left out", f"the port at which {', '.join(users)} may reach it: the file has none; declare it")
    else:
        service.note("to do", "the file has no port for it: declare one, if siblings or visitors are to reach it")


def _check_one(service: Service, ports: dict[Port, Data]) -> None:
    """A checked port must answer, and Compose files often name some that do not, such as a debugger's."""

    def rank(port: Port) -> tuple[bool, ...]:
        fields = ports[port]
        is_usual = port[0] in DATABASES.get(service.program, ())
        return "host" in fields, is_usual, "scope" in fields, port[0] == 80, port[0] not in (22, 443)

    checked = [port for port, fields in ports.items() if port[1] == "TCP" and "check" not in fields]
    for port in sorted(checked, key=rank, reverse=True)[1:]:
        ports[port]["check"] = False


def _asked_for(service: Service, name: str) -> Iterator[int]:
    """The ports that a service has with a name: after it, or in the variable that goes with its `_HOST`."""
    for variable, text in labelled_texts(service):
        yield from _ports_after(name, text, variable)
        twin = service.env.get(re.sub(r"(?i)host(name)?|server|addr(ess)?", _port_word, variable), "")
        if text == name and twin.isascii() and twin.isdecimal():
            yield int(twin)


def _port_word(host: re.Match[str]) -> str:
    return "PORT" if host[0].isupper() else "port" if host[0].islower() else "Port"


def _ports_after(name: str, text: str, variable: str = "") -> Iterator[int]:
    for start, end in host_spans(name, text, variable):
        scheme = re.search(r"(\w+)://(?:[^\s/]*@)?$", text[max(0, start - 300) : start])
        if number := re.match(r"[:,](\d{1,5})\b", text[end : end + 7]):
            yield int(number[1])
        elif scheme and scheme[1] in _SCHEMES and text[end : end + 1] != ":":
            yield _SCHEMES[scheme[1]]
