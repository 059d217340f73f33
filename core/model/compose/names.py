"""The names of applications, and the places where services name each other as hosts."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from functools import lru_cache

from core.model.compose.project import Service, Target

_HOST_VARIABLE = re.compile(r"(?i)host|server|addr|endpoint|ur[li]|broker|nodes|upstream|backend|seeds|connect|peers")
_NO_HOST_VARIABLE = re.compile(r"(?i)(user(name)?|pass(word)?|pwd|database|db|db_?name|type|driver|id|image)$")
_BINDING = re.compile(r"(?i)(?<!advertised_)(?<!advertise_)listen(?!er_)|bind")
_BEFORE_HOST = r"://|@|@tcp\(|(?i:host|hostname|server|source|addr|address)[\"']?[ \t]{0,9}[=: ][ \t]{0,9}[\"']?|\s-h ?"
_DOCKERS_OWN = ("host.docker.internal", "gateway.docker.internal")
_DOCKERS_RESOLVER = re.compile(r"(?m)^[^#\n]*(?<![\d.])127\.0\.0\.11(?![\d.])")


def label(text: str, taken: Collection[str] = ()) -> str:
    """The nearest name that is free, and that both Kubernetes' Services and Docker accept."""
    name = re.sub(r"[^a-z0-9]+", "-", text.lower()).strip("-")
    name = (name if name[:1].isalpha() and name[1:] else f"app-{name}")[:40].rstrip("-")
    return next(
        free for number in range(1, len(taken) + 2) if (free := f"{name}-{number}" if number > 1 else name) not in taken
    )


@lru_cache(maxsize=1024)
def _host_pattern(name: str) -> re.Pattern[str]:
    """A name after what introduces a host, or before a port; not as the user in a URL."""
    word = re.escape(name)
    is_user = r"(?::[^\s/@,]{0,200})?@"
    return re.compile(
        rf"(?P<before>{_BEFORE_HOST})(?P<introduced>{word})(?![\w.-]|://|{is_user})"
        rf"|(?<![\w./-])(?P<with_port>{word})(?=:\d{{2,5}}(?![\w.@-]))"
    )


def host_spans(name: str, text: str, variable: str = "") -> list[tuple[int, int]]:
    """Where a text, which may be the value of a variable, has a name as a host."""
    if name not in text or "IMAGE" in variable.upper():
        return []
    spans = {match.span(match.lastgroup or 0) for match in _host_pattern(name).finditer(text)}
    if _HOST_VARIABLE.search(variable) and not _NO_HOST_VARIABLE.search(variable):
        spans |= {match.span() for match in re.finditer(rf"(?<![^\s,;]){re.escape(name)}(?![^\s,;])", text)}
    return sorted(spans)


def labelled_texts(service: Service) -> Iterator[tuple[str, str]]:
    """Its variables, and its words and files without a name."""
    yield from service.env.items()
    yield from (("", text) for text in (" ".join(service.words), *service.texts, *service.built_texts))


def mentions(service: Service, name: str) -> bool:
    """Whether a service has a name as a host in its variables, words or files."""
    return any(host_spans(name, text, variable) for variable, text in labelled_texts(service))


def choose_names(services: Sequence[Service], reserved: Collection[str], target: Target) -> None:
    """Name the applications, and have their variables and commands use these names for each other."""
    aliases, taken = _aliases(services), set(reserved)
    fixed = {service.key: _fixed_names(service, aliases[service.key], services) for service in services}
    for service in sorted(services, key=lambda service: label(service.key) != service.key):
        only = fixed[service.key][0] if len(fixed[service.key]) == 1 else ""
        service.name = only if only and only == label(only, taken | fixed.keys()) else label(service.key, taken)
        taken.add(service.name)
    for service in services:
        _report_name(service, aliases[service.key], fixed[service.key], services)
    renamed = {alias: service.name for service in services for alias in aliases[service.key] if alias != service.name}
    for service in services:
        _rename_hosts(service, renamed)
        _report_addresses(service, services)
        if not target.docker:
            _report_resolver(service)
            _name_itself_locally(service)


def _aliases(services: Sequence[Service]) -> dict[str, list[str]]:
    """All names by which each service is reached, its own first; a service's name is nobody's alias."""
    links = [link.partition(":") for service in services for link in service.take("links", ())]
    keys, aliases = {service.key for service in services}, {}
    for service in services:
        names = [service.take("container_name"), service.take("hostname")]
        names += [
            alias
            for network in service.spec.get("networks", {}).values()
            for alias in (network or {}).get("aliases", ())
        ]
        names += [alias for key, _, alias in links if key == service.key]
        aliases[service.key] = [service.key, *dict.fromkeys(name for name in names if name and name not in keys)]
    return aliases


def _fixed_names(service: Service, aliases: Sequence[str], services: Sequence[Service]) -> list[str]:
    """The names that cannot be rewritten: those in files, and those of links, which an image may have built in."""
    links = ((other, link.partition(":")) for other in services for link in other.spec.get("links", ()))
    linked = {alias for other, (key, _, alias) in links if key == service.key and not mentions(other, alias)}
    texts = [text for other in services for text in (*other.texts, *other.built_texts)]
    return [name for name in aliases if name in linked or any(host_spans(name, text) for text in texts)]


def _report_name(service: Service, aliases: Sequence[str], fixed: Sequence[str], services: Sequence[Service]) -> None:
    if lost := [name for name in fixed if name.lower() != service.name]:
        service.note("left out", f"its name {', '.join(lost)}, which a file or a link has: write {service.name}")
    if not (others := [name for name in aliases if name.lower() != service.name and name not in lost]):
        return
    users = (other for other in services if service.key in other.spec.get("depends_on", ()))
    blind = [other.key for other in users if not any(mentions(other, name) for name in aliases)]
    if service.is_database and not any(mentions(other, name) for other in services for name in aliases):
        blind = blind or [other.key for other in services if not other.is_database]
    if blind and service.key in others and not fixed:
        service.note(
            "left out", f"its name, which the image of {', '.join(blind)} may have: write {service.name} there"
        )
    else:
        service.note("changed", f"it is reached as {service.name}, not as {', '.join(others)}")


def _rename_hosts(service: Service, renamed: Mapping[str, str]) -> None:
    def rename(text: str, variable: str) -> str:
        spans = [(*span, new) for old, new in renamed.items() for span in host_spans(old, text, variable)]
        for start, end, new in sorted(spans, reverse=True):
            text = f"{text[:start]}{new}{text[end:]}"
        return text

    if changed := _rewrite(service, rename, ("env", "entrypoint", "command", "probe")):
        service.note("changed", f"{', '.join(changed)}: with the new names of the services")
    for variable, text in service.env.items():
        if text in renamed and text.lower() != renamed[text] and not _NO_HOST_VARIABLE.search(variable):
            service.note("to do", f"if {variable} names a host, write {renamed[text]}")


def _name_itself_locally(service: Service) -> None:
    """In a cluster, its name is a Service's address: nobody can listen there, and it answers only after the probe."""

    def replacing(address: str) -> Callable[[str, str], str]:
        def replace(text: str, variable: str) -> str:
            is_meant = address == "127.0.0.1" or _BINDING.search(variable)
            for start, end in reversed(host_spans(service.name, text, variable) if is_meant else ()):
                text = f"{text[:start]}{address}{text[end:]}"
            return text

        return replace

    for address, parts in (("127.0.0.1", ("probe",)), ("0.0.0.0", ("env",))):
        if changed := _rewrite(service, replacing(address), parts):
            service.note("changed", f"{', '.join(changed)}: with {address} for its own name")


def _rewrite(service: Service, rewrite: Callable[[str, str], str], parts: Collection[str]) -> list[str]:
    """Rewrite texts, each with its variable or the option before it; returns the names of what changed."""
    changed = []
    for variable, text in service.env.items() if "env" in parts else ():
        service.env[variable] = rewrite(text, variable)
        changed += [variable] * (service.env[variable] != text)
    for part in (part for part in parts if part != "env"):
        words = service.fields.get("probe", {}).get("command", []) if part == "probe" else service.fields[part]
        options = [
            "host" if word == "-h" else word if word.startswith("--") and "=" not in word else ""
            for word in ("", *words)
        ]
        new = [rewrite(word, option) for word, option in zip(words, options, strict=False)]
        changed += [f"`{part}`"] * (new != words)
        words[:] = new
    return changed


def _report_addresses(service: Service, services: Sequence[Service]) -> None:
    """Names and addresses that only Docker or the file gave."""
    extra = [re.split("[=:]", entry)[0] for entry in service.take("extra_hosts", ())]
    networks = (network or {} for other in services for network in other.spec.get("networks", {}).values())
    addresses = [network[key] for network in networks for key in ("ipv4_address", "ipv6_address") if key in network]
    texts = " ".join([*service.env.values(), *service.words, *service.texts, *service.spec.get("dns", ())])
    candidates = dict.fromkeys((*extra, *addresses, *_DOCKERS_OWN))
    if used := [name for name in candidates if re.search(rf"(?<![\w.-]){re.escape(name)}(?![\w.-])", texts)]:
        service.note("left out", f"{', '.join(used)}, which it uses, and which leads nowhere here")
    if unused := [name for name in extra if name not in used]:
        service.note("changed", f"runs without `extra_hosts`: {', '.join(unused)}")
    if any("ipv4_address" in (network or {}) for network in service.spec.get("networks", {}).values()):
        service.note("changed", "it has no address of its choice")


def _report_resolver(service: Service) -> None:
    """The cluster's DNS is no substitute: nginx and HAProxy do not complete a short name with the search path."""
    texts = (*service.env.values(), *service.words, *service.texts, *service.built_texts)
    if any(map(_DOCKERS_RESOLVER.search, texts)):
        advice = "drop it, and write siblings' names without a variable; their addresses do not change"
        service.note("left out", f"Docker's resolver 127.0.0.11, which a pod lacks: {advice}")
