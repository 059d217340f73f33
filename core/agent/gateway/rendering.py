"""HAProxy's configuration and the rules of nftables: equal publications give equal text."""

from __future__ import annotations

import hashlib
import re
from collections.abc import Iterable, Iterator
from functools import lru_cache

from core.agent.gateway.decisions import REMEMBERED, Publication
from core.agent.gateway.settings import GatewaySettings

MARK = "0x676f6e64"  # the connections that we translated: only they are masqueraded

# Sources: docs.haproxy.org/2.6/configuration.html, and trials with 2.6.12.
# - Ubuntu 22.04 has 2.4, which lacks `fd-hard-limit` and has conditional blocks (its configuration.txt, section 2.4).
# - A connection is as patient as kube-proxy's, a day; keepalives notice a peer that vanished, and keep the connection
#   known to firewalls on the way. One that is closed on one side ends after an hour.
# - A pod that has just gone may answer nothing at all. A connection attempt covers one lost packet (Linux repeats it
#   after 1 s), then tries another pod, and the next failed check takes the silent one out.
CHECKS = "check inter 2s fastinter 500ms fall 2 rise 1 observe layer4 error-limit 1 on-error sudden-death"
DEFAULTS = f"""\
.if version_atleast(2.6)
    fd-hard-limit 40000
.endif
    spread-checks 5

defaults
    mode tcp
    log global
    option dontlognull
    option redispatch 1
    option tcpka
    clitcpka-idle 5m
    srvtcpka-idle 5m
    retries 3
    timeout connect 1200ms
    timeout client 24h
    timeout client-fin 1h
    timeout server 24h
    timeout server-fin 1h
    default-server {CHECKS}
"""

FIRST_LINE = "# Written by gondolier's gateway agent: changes made here are overwritten."
PROXY_PROTOCOLS = {"": "", "v1": " send-proxy", "v2": " send-proxy-v2"}
MEGABYTE = 1_000_000

# HAProxy converts addresses to compare them, so `::/0` would admit all of IPv4, and an IPv4 range its 6to4 addresses
# (configuration.txt, 7.1.6). The listener's name tells the families apart.
_IPV6_LISTENER, _OVER_IPV6 = "v6only name ipv6", "{ so_name -m str ipv6 }"


def reloads_outlived(ports: int, memory: int) -> int:
    """How many reloads a worker that still has connections may outlive before they are cut.

    Each reload leaves such a worker behind. With 16 threads one was seen to take 9 MB, and 0.06 MB for each
    published port: all together may take half of the machine's memory.
    """
    worker = 10 * MEGABYTE + ports * MEGABYTE // 15
    return max(20, memory // 2 // worker)


def render_haproxy(entries: Iterable[Publication], settings: GatewaySettings) -> str:
    """The whole HAProxy configuration: a proxy for every TCP port.

    Its description is a digest of all but the servers, by which a running HAProxy tells whether it needs a reload.
    """
    entries = list(entries)
    head, proxies = list(_head(entries, settings)), [_proxy_texts(each, settings.bind) for each in entries]
    lines, layout = [*head, *(whole for whole, _ in proxies)], "\n".join([*head, *(bare for _, bare in proxies)])
    digest = hashlib.sha256(layout.encode()).hexdigest()[:16]
    return "\n".join([FIRST_LINE, "global", f"    description {digest}", *lines, ""])


def description_of(text: str) -> str:
    """The description in a configuration, or in HAProxy's answer to `show info`."""
    match = re.search(r"^ *description:? (\w+)$", text, re.MULTILINE)
    return match[1] if match else ""


def server_name(target: tuple[str, int]) -> str:
    return f"{target[0]}_{target[1]}"


def _head(entries: list[Publication], settings: GatewaySettings) -> Iterator[str]:
    yield from (f"    {line}" for line in settings.haproxy_global)
    if settings.haproxy_socket:
        yield f"    stats socket {settings.haproxy_socket} mode 600 level admin expose-fd listeners"
    yield f"    mworker-max-reloads {reloads_outlived(len(entries), settings.memory)}"
    yield "    localpeer gateway"
    yield from DEFAULTS.splitlines()
    if any(each.options.affinity for each in entries):
        # At a reload, the old process tells the new one which client has which pod. The chroot hides no abstract
        # socket.
        yield from ("", "peers successor", f"    peer gateway abns@{settings.haproxy_socket}.peers")


@lru_cache(maxsize=REMEMBERED)
def _proxy_texts(entry: Publication, bind: str) -> tuple[str, str]:
    """A port's part of the configuration, with its servers and without."""
    lines = list(_proxy(entry, bind))
    return "\n".join(lines), "\n".join(line for line in lines if not line.startswith("    server "))


def _proxy(entry: Publication, bind: str) -> Iterator[str]:
    """One section, because HAProxy 3.3 refuses a frontend and a backend of the same name (src/cfgparse-listen.c)."""
    yield from ("", f"listen {entry.label}", f"    bind {bind}:{entry.port}")
    if entry.ipv6:
        yield f"    bind :::{entry.port} {_IPV6_LISTENER}"
    yield from _admission(entry)
    yield "    balance leastconn"
    if entry.options.affinity:
        key = "ipv6" if entry.ipv6 else "ip"
        yield f"    stick-table type {key} size 100k expire {entry.options.affinity}s peers successor"
        yield "    stick on src"
    if entry.options.proxy_protocol:
        yield f"    default-server{PROXY_PROTOCOLS[entry.options.proxy_protocol]}"
    yield from (f"    server {server_name(target)} {target[0]}:{target[1]}" for target in entry.targets)


def _admission(entry: Publication) -> Iterator[str]:
    if entry.options.sources is not None:
        accept = "    tcp-request connection accept if"
        if entry.ipv6:
            yield from (f"{accept} {_OVER_IPV6} {{ src {network} }}" for network in entry.options.sources6)
            yield f"    tcp-request connection reject if {_OVER_IPV6}"
        yield from (f"{accept} {{ src {network} }}" for network in entry.options.sources)
        yield "    tcp-request connection reject"


def render_nftables(entries: Iterable[Publication]) -> str:
    """Rules that replace our table as a whole: a client's flow to a UDP port of this machine goes to one endpoint.

    TCP ports among them are those without pods. HAProxy keeps listening there, so that the first pod needs no reload;
    clients are refused here instead, as kube-proxy does it.
    """
    entries = list(entries)
    flows = [_translation(each) for each in entries if each.protocol == "UDP" and each.options.sources != ()]
    closed = ", ".join(str(each.port) for each in entries if each.protocol == "TCP")
    refusal = f"tcp dport {{ {closed} }} tcp flags & (syn | ack) == syn reject with tcp reset"
    return (
        "table inet gondolier_gateway\ndelete table inet gondolier_gateway\ntable inet gondolier_gateway {\n"
        + _chain("prerouting", "nat", "dstnat", flows)
        + _chain("postrouting", "nat", "srcnat", [f"meta l4proto udp ct mark {MARK} masquerade"])
        + (_chain("input", "filter", "filter", [refusal]) if closed else "")
        + "}\n"
    )


def _chain(hook: str, kind: str, priority: str, rules: list[str]) -> str:
    lines = [f"type {kind} hook {hook} priority {priority} - 10; policy accept;", *rules]
    return f"    chain {hook} {{\n" + "".join(f"        {line}\n" for line in lines) + "    }\n"


def _translation(entry: Publication) -> str:
    """Only packets for this machine's own addresses: a pod's packets to a cluster IP are kube-proxy's."""
    places = ", ".join(f"{index} : {address} . {port}" for index, (address, port) in enumerate(entry.targets))
    count = len(entry.targets)
    # Without a seed, each new table has a random one.
    key = f"ip saddr mod {count} seed 0x1" if entry.options.affinity else f"ip saddr . udp sport mod {count}"
    sources = f"ip saddr {{ {', '.join(entry.options.sources)} }} " if entry.options.sources else ""
    packets = f"meta nfproto ipv4 {sources}fib daddr type local udp dport {entry.port}"
    return f"{packets} ct mark set {MARK} dnat ip to jhash {key} map {{ {places} }}"


def stale_flows(before: Iterable[Publication], after: Iterable[Publication]) -> list[list[str]]:
    """What `conntrack -D` must forget, for known flows are not translated again.

    All flows of a port that is newly served or has new options, and those to an endpoint that is gone.
    """
    old, new = ({each.port: each for each in side if each.protocol == "UDP"} for side in (before, after))
    fresh = [port for port in sorted(new) if port not in old or old[port].options != new[port].options]
    gone = [(port, address) for port in sorted(old) for address in sorted(_pods(old[port]) - _pods(new.get(port)))]
    flows = ["-p", "udp", "--orig-port-dst"]
    return [[*flows, str(port)] for port in fresh] + [[*flows, str(port), "--reply-src", pod] for port, pod in gone]


def _pods(entry: Publication | None) -> set[str]:
    return {address for address, _ in entry.targets} if entry else set()


def own_ports(config: str) -> set[int]:
    """Ports that an HAProxy configuration of ours binds."""
    return {int(port) for port in re.findall(r"^    bind \S+:(\d+)$", config, re.MULTILINE)}


def own_ipv6_ports(config: str) -> set[int]:
    """Those of them that it binds for IPv6 too."""
    return {int(port) for port in re.findall(r"^    bind :::(\d+) ", config, re.MULTILINE)}
