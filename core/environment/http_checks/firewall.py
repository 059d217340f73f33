"""Finds the firewall rule that stops a packet: the one whose counter rises while the packet is sent again."""

from __future__ import annotations

import asyncio
import re
from collections import Counter
from collections.abc import Awaitable, Callable, Collection, Iterable, Iterator
from dataclasses import dataclass
from typing import TypeVar

from core.environment.context import EnvironmentContext
from core.support.errors import Trouble

Result = TypeVar("Result")

_COMMAND = """# Lists the rules of the firewall.
echo "forwarding $(cat /proc/sys/net/ipv4/ip_forward)"
iptables-save -c -t filter | grep -v ' -A KUBE-'
nft list tables || true"""

_SECONDS = 3.0
_MAX_MACHINES = 12
_TUNNELS = (4789, 8472)
_FORWARDING = ("FORWARD", "DOCKER-USER")
_KNOWN_TABLES = re.compile(r"table ip6? (filter|nat|mangle|raw|security)$|table \w+ (gondolier|kube-|calico|flannel)")
_BY_SENDER = re.compile(r" -s | --src-range | --match-set | -[jg] (?!DROP|REJECT|ACCEPT|RETURN|LOG|KUBE-|cali-|DOCKER)")


@dataclass(frozen=True, slots=True)
class FirewallRule:
    """A rule of iptables that stops packets, with its `number` in its chain; 0 is the chain's policy.

    It is `selective` if it, or a rule before it, may tell senders apart.
    """

    chain: str
    number: int
    text: str
    selective: bool = True

    @property
    def refuses(self) -> bool:
        """Whether the sender gets the same error as from a port on which nobody listens."""
        return bool(re.search(r"-j REJECT($| --reject-with (icmp-port-unreachable|tcp-reset))", self.text))

    def stops_everybody(self, *, forwarded: bool) -> bool:
        """Whether it stops all visitors of a port of the machine, or of one that is `forwarded` to a container.

        In INPUT it must name its port, because strangers' packets keep a last rule for all ports counting.
        """
        if forwarded:
            return not self.selective and self.chain in _FORWARDING and " -d " not in self.text
        return not self.selective and self.chain == "INPUT" and " --dport " in self.text

    def concerns(self, ports: Collection[int]) -> bool:
        """False if it names another port, so that other traffic has made its counter rise."""
        named = re.search(r"(?<!!) --dport (\d+)( |$)", self.text)
        return named is None or int(named[1]) in (*ports, *_TUNNELS)


@dataclass(frozen=True, slots=True)
class Firewall:
    """A machine's stopping `rules`, each with its count of packets; `tables` are those of others in nftables."""

    machine: str
    rules: dict[FirewallRule, int]
    forwards: bool = True
    tables: tuple[str, ...] = ()


def parse_firewall(machine: str, text: str) -> Firewall:
    """Read the output of `_COMMAND`."""
    tables = (line for line in text.splitlines() if line.startswith("table "))
    foreign = tuple(line for line in tables if not _KNOWN_TABLES.match(line))
    policies = re.findall(r"^:(\w+) DROP \[(\d+):", text, re.MULTILINE)
    rules = dict(_stopping_rules(text)) | {FirewallRule(chain, 0, "-j DROP"): int(count) for chain, count in policies}
    return Firewall(machine, rules, not text.startswith("forwarding 0"), foreign)


def _stopping_rules(text: str) -> Iterator[tuple[FirewallRule, int]]:
    numbers, selective = Counter[str](), set[str]()
    for count, chain, rest in re.findall(r"^\[(\d+):\d+\] -A (\S+)(.*)$", text, re.MULTILINE):
        numbers[chain] += 1
        if _BY_SENDER.search(rest):
            selective.add(chain)
        if re.search(r"-j (DROP|REJECT)\b", rest) and "INVALID" not in rest:
            yield FirewallRule(chain, numbers[chain], rest, chain in selective), int(count)


def risen(before: Firewall, after: Firewall) -> Firewall:
    """The firewall with only the rules that have stopped packets meanwhile. Calico renumbers rules at any time."""
    counts = {(rule.chain, rule.text): count for rule, count in before.rules.items()}
    rises = {rule: count - counts.get((rule.chain, rule.text), 0) for rule, count in after.rules.items()}
    return Firewall(
        after.machine, {rule: rise for rule, rise in rises.items() if rise > 0}, after.forwards, after.tables
    )


def blame(
    firewalls: Iterable[Firewall], ports: Collection[int], wanted: Callable[[FirewallRule], bool] | None = None
) -> str:
    """What has stopped packets to these ports, and what to do; "" if nothing shows. Only `wanted` rules count."""
    firewalls = list(firewalls)
    for firewall in (firewall for firewall in firewalls if not firewall.forwards):
        return f"{firewall.machine} does not forward packets; run `sysctl net.ipv4.ip_forward=1` there"
    suspects = [(rule, each.machine) for each in firewalls for rule in each.rules if rule.concerns(ports)]
    suspects = [(rule, machine) for rule, machine in suspects if wanted is None or wanted(rule)]
    return _describe(*min(suspects, key=lambda pair: _doubt(pair[0]))) if suspects else ""


def _doubt(rule: FirewallRule) -> tuple[bool, ...]:
    """On a public address, strangers' packets keep the last rules of INPUT counting."""
    return rule.chain.startswith("cali-"), rule.chain not in _FORWARDING, " --dport " not in rule.text, not rule.number


def _describe(rule: FirewallRule, machine: str) -> str:
    if rule.chain.startswith("cali-"):
        return f"Calico on {machine} drops it; check the network policies"
    fact = f"{machine} does not forward between pods" if rule.chain == "FORWARD" else f"{machine} blocks it"
    subject = f"rule {rule.number}" if rule.number else "the policy"
    verb = "rejects" if "-j REJECT" in rule.text else "drops"
    return f"{fact}: {subject} of {rule.chain} {verb}; see `iptables -vL {rule.chain} --line-numbers` there"


def suspicion(firewalls: Iterable[Firewall]) -> str:
    """Where to look if no rule shows: nftables' own rules have no counters unless their author adds them."""
    tables = (f"see `nft list {table}` on {firewall.machine}" for firewall in firewalls for table in firewall.tables)
    return next(tables, "check the firewalls on the way")


async def watching_firewalls(
    context: EnvironmentContext, machines: Iterable[str], send: Callable[[], Awaitable[Result]]
) -> tuple[Result, dict[str, Firewall]]:
    """The result of `send`, and the machines' firewalls with the rules that have stopped packets meanwhile."""
    names = [name for name in dict.fromkeys(machines) if name in context.facts][:_MAX_MACHINES]
    before = await asyncio.gather(*(_read(context, name) for name in names))
    result = await send()
    after = await asyncio.gather(*(_read(context, name) for name in names))
    pairs = zip(before, after, strict=True)
    return result, {old.machine: risen(old, new) for old, new in pairs if old and new}


async def _read(context: EnvironmentContext, machine: str) -> Firewall | None:
    """None if it cannot be read: the fault is then reported without its rule."""
    try:
        async with asyncio.timeout(_SECONDS):
            return parse_firewall(machine, (await context.run_on(machine, _COMMAND)).stdout)
    except (Trouble, OSError):
        return None
