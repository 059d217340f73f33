"""Text types for documents: labels, names, paths, addresses, networks."""

from __future__ import annotations

import ipaddress
import re
from typing import Annotated
from urllib.parse import urlsplit

from pydantic import AfterValidator, Field

from core.agent.common.cron import parse_schedule
from core.model.base import invalid_value, invisible_character

CRON = "cron's five fields in UTC, such as `0 3 * * *`"
_LABEL = r"[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?"
_DNS_NAME = re.compile(rf"{_LABEL}(\.{_LABEL})*", re.IGNORECASE)
_PORT_SUFFIX = re.compile(r":[0-9]{1,5}")

# RFC 1918, and the shared address space of RFC 6598, which is not publicly routed either.
_PRIVATE = tuple(
    ipaddress.IPv4Network(network) for network in ("10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10")
)


def is_dns_name(text: str) -> bool:
    """Whether a text is a host name: labels of letters, digits and dashes, joined by dots (RFC 1123)."""
    return len(text) <= 253 and _DNS_NAME.fullmatch(text) is not None


def is_ssh_host(text: str) -> bool:
    """Whether a text is an address or a host name; names in ~/.ssh/config and /etc/hosts may have underscores."""
    return is_address(text) or is_dns_name(text.replace("_", "x"))


def is_address(text: str) -> bool:
    """Whether a text is an IPv4 or IPv6 address."""
    try:
        ipaddress.ip_address(text)
    except ValueError:
        return False
    return True


def is_public(text: str) -> bool:
    """Whether an address is none of a private network, a link or a machine's loopback."""
    address = ipaddress.ip_address(text)
    is_private = any(address in network for network in (*_PRIVATE, ipaddress.ip_network("fc00::/7")))
    return not (is_private or address.is_loopback or address.is_link_local)


def is_private_address(text: str) -> bool:
    """Whether a text is an address, and one that the internet reaches only through NAT."""
    return is_address(text) and not is_public(text)


def _printable(text: str) -> str:
    if invisible_character(text):
        raise invalid_value("text on one line, without control characters and unusual spaces")
    return text


def _without_nul(text: str) -> str:
    if "\x00" in text:
        raise invalid_value("text without a NUL character")
    return text


def _host(text: str) -> str:
    if is_ssh_host(text):
        return text
    raise invalid_value("an IP address or a host name")


def absolute_path(text: str) -> str:
    """A validator for paths on the operator's computer."""
    if text.startswith(("/", "~/")) and _printable(text) and ".." not in text.split("/"):
        return text
    raise invalid_value("an absolute path, or one that begins with `~/`")


def _document_path(text: str) -> str:
    if "://" in text:
        raise invalid_value("a path, not a URL: download the file first")
    return _printable(text)


def _absolute_path(text: str) -> str:
    if text.startswith("/") and _printable(text) and ".." not in text.split("/"):
        return text
    raise invalid_value("an absolute path without `..`")


def _mount_path(text: str) -> str:
    if text.strip("/") and ":" not in _absolute_path(text):
        return text
    raise invalid_value("an absolute path in the container, not `/` itself, without `:` and `..`")


def _url(schemes: tuple[str, ...], text: str) -> str:
    allowed = "a URL that starts with " + " or ".join(f"`{scheme}://`" for scheme in schemes)
    try:
        parts = urlsplit(text)
        good = parts.scheme in schemes and bool(parts.netloc or parts.scheme == "file") and parts.port != 0
    except ValueError:
        raise invalid_value(allowed) from None
    if not good or " " in text or not text.isprintable():
        raise invalid_value(allowed)
    if parts.username or parts.password:
        raise invalid_value(f"{allowed}, without a user name and password")
    return text


def _mirror_url(text: str) -> str:
    return _url(("http", "https"), text)


def secure_url(text: str) -> str:
    """Check a URL that must be reached over TLS; for validators."""
    return _url(("https",), text)


def _registry_host(text: str) -> str:
    host, colon, port = text.rpartition(":")
    name = host if colon and _PORT_SUFFIX.fullmatch(f":{port}") else text
    if _PORT_SUFFIX.fullmatch(f":{port}") and colon and not 0 < int(port) < 65536:
        raise invalid_value("a host with a port from 1 to 65535")
    if is_dns_name(name):
        return text
    raise invalid_value("a host or host:port, without `https://` and without a path")


def _private_network(text: str) -> str:
    try:
        network = ipaddress.IPv4Network(text)
    except ValueError:
        raise invalid_value(_describe_network(text)) from None
    if "/" not in text or not any(network.subnet_of(private) for private in _PRIVATE):
        raise invalid_value("a private IPv4 network with its prefix length, such as 10.77.0.0/24")
    return str(network)


def _describe_network(
    text: str, otherwise: str = "a private IPv4 network with its prefix length, such as 10.77.0.0/24"
) -> str:
    """Describe what is allowed; for a host address with a prefix length, suggest its network."""
    try:
        network = ipaddress.IPv4Network(text, strict=False)
    except ValueError:
        return otherwise
    return f"the first address of the network: {network}"


def _within(low: int, high: int, text: str) -> str:
    network = ipaddress.IPv4Network(_private_network(text))
    if not low <= network.prefixlen <= high:
        raise invalid_value(
            f"a private IPv4 network from /{low} to /{high}: this one has {network.num_addresses} addresses"
        )
    return str(network)


def _address(text: str) -> str:
    try:
        return str(ipaddress.IPv4Address(text))
    except ValueError:
        raise invalid_value("an IPv4 address") from None


def _network(text: str) -> str:
    try:
        return str(ipaddress.IPv4Network(text))
    except ValueError:
        raise invalid_value(
            _describe_network(text, "an IPv4 network with its prefix length, such as 203.0.113.7/32")
        ) from None


def _any_network(text: str) -> str:
    try:
        network = ipaddress.ip_network(text, strict=False)
    except ValueError:
        raise invalid_value("a network with its prefix length, such as 203.0.113.7/32 or 2001:db8::/32") from None
    if "%" in text:
        raise invalid_value("a network without the name of an interface")
    if ipaddress.ip_interface(text).ip != network.network_address:
        raise invalid_value(f"the first address of the network: {network}")
    return str(network)


def _subnet(text: str) -> str:
    return _within(8, 24, text)


def _service_network(text: str) -> str:
    return _within(12, 28, text)


def _pod_network(text: str) -> str:
    return _within(8, 26, text)


def _schedule(text: str) -> str:
    try:
        parse_schedule(text)
    except ValueError as error:
        raise invalid_value(f"{CRON}: {error}") from None
    return text


DnsLabel = Annotated[
    str,
    Field(
        pattern=rf"^{_LABEL}$",
        description="a name of at most 63 lower-case letters, digits and dashes, a letter or digit at both ends",
    ),
]
"""A DNS label (RFC 1123) in lower case, as required for names of Kubernetes objects."""

DnsName = Annotated[
    str,
    Field(
        pattern=rf"^{_LABEL}(\.{_LABEL})*$",
        max_length=253,
        description="a DNS name in lower case, such as `cluster.local`",
    ),
]

HostName = Annotated[
    str,
    Field(
        pattern=rf"^(\*\.)?{_LABEL}(\.{_LABEL})*$",
        max_length=253,
        description="a name in lower case such as shop.example.org or *.example.org; beyond ASCII, its `xn--` form",
    ),
]
"""The name under which a port is served."""

Line = Annotated[str, Field(min_length=1, max_length=1024), AfterValidator(_printable)]
"""A non-empty text on one line."""

Content = Annotated[str, AfterValidator(_without_nul), Field(description="a text")]
"""Any text that can be passed to a process."""

Cron = Annotated[Line, AfterValidator(_schedule)]
Host = Annotated[str, AfterValidator(_host), Field(description="an IP address or a host name")]
FilePath = Annotated[
    str, AfterValidator(absolute_path), Field(description="an absolute path, or one that begins with `~/`")
]
"""A path on the operator's computer; absolute, because deployments run in separate processes."""

DocumentPath = Annotated[
    str,
    Field(min_length=1, max_length=1024, description="the path of a file or folder, relative to the document"),
    AfterValidator(_document_path),
]
"""A path that is read only once, by the front end that saves the document."""

Digest = Annotated[str, Field(pattern=r"^sha256:[0-9a-f]{64}$", description="`sha256:` and 64 hexadecimal digits")]

MachinePath = Annotated[str, AfterValidator(_absolute_path), Field(description="an absolute path without `..`")]
MountPath = Annotated[str, AfterValidator(_mount_path), Field(description="an absolute path in the container")]
MirrorUrl = Annotated[
    str, AfterValidator(_mirror_url), Field(description="a URL that begins with `http://` or `https://`")
]
RegistryHost = Annotated[
    str, AfterValidator(_registry_host), Field(description="a host or host:port, without `https://` and without a path")
]
Address = Annotated[str, AfterValidator(_address), Field(description="an IPv4 address")]
Network = Annotated[
    str, AfterValidator(_network), Field(description="an IPv4 network with its prefix length, such as 203.0.113.7/32")
]
"""Any IPv4 network; a single address has the prefix length /32."""

AnyNetwork = Annotated[
    str, AfterValidator(_any_network), Field(description="an IPv4 or IPv6 network, such as 203.0.113.7/32")
]

LoginName = Annotated[
    str,
    Field(
        pattern=r"^[a-z_][a-z0-9_-]{0,31}$",
        description="a user's name: a lower-case letter or `_`, then also digits and dashes, at most 32",
    ),
]
Subnet = Annotated[
    str, AfterValidator(_subnet), Field(description="a private IPv4 network of /24 or larger, such as 10.77.0.0/24")
]
ServiceNetwork = Annotated[
    str,
    AfterValidator(_service_network),
    Field(description="a private IPv4 network from /12 to /28, such as 10.32.0.0/24"),
]
PodNetwork = Annotated[
    str,
    AfterValidator(_pod_network),
    Field(description="a private IPv4 network from /8 to /26, such as 192.168.0.0/16"),
]
EnvName = Annotated[
    str,
    Field(
        pattern=r"^[A-Za-z_.-][A-Za-z0-9_.-]*$",
        max_length=255,
        description="a variable's name: letters, digits, `_`, `.`, `-`, not beginning with a digit",
    ),
]

ProxyUrl = Annotated[
    str,
    Field(
        pattern=r"^https?://[A-Za-z0-9.-]{1,253}(:[0-9]{1,5})?/?$",
        description="a URL without login and path, such as http://proxy.example.org:3128",
    ),
]

NoProxy = Annotated[
    tuple[Annotated[str, Field(pattern=r"^[A-Za-z0-9._:/-]{1,253}$")], ...],
    Field(description="a list of hosts, domains and networks, such as [.example.org, 192.0.2.0/24]"),
]
