"""The manual can be searched by the field's words, is short, and says in one place what was tested."""

from __future__ import annotations

import re

import pytest

from tests.manual.pages import PAGES, prose

MANUAL = [page for page in PAGES if page.startswith("docs/")]
TESTED = "docs/reference/tested.md"
MOST_WORDS, MOST_WORDS_IN_A_PAGE, MOST_WORDS_IN_A_CELL = 80_000, 2_500, 30

USUAL_WORDS = {
    "guides/automation": "CI/CD, GitHub Actions",
    "guides/availability": "high availability, HA, failover, self-healing",
    "guides/backups": "backup, S3",
    "guides/catalogue": "catalog, templates",
    "guides/closed-networks": "air-gapped, offline, proxy",
    "guides/cluster-sizes": "single-node, scaling",
    "guides/cluster-upgrades": "Kubernetes, upgrade",
    "guides/compose": "Docker Compose",
    "guides/console": "console, TUI",
    "guides/console-diagnosis": "diagnosis, debugging",
    "guides/console-environments": "deployment",
    "guides/console-objects": "log, GitOps",
    "guides/firewall": "firewall, nftables",
    "guides/from-k9s": "k9s",
    "guides/gateways": "load balancer, virtual IP, IPv6",
    "guides/health": "health check, monitoring, alert",
    "guides/https": "HTTPS, TLS, Let's Encrypt",
    "guides/jobs": "cron, migration",
    "guides/kubernetes-settings": "OIDC, audit log, feature gate",
    "guides/logins": "kubeconfig, authentication",
    "guides/losses": "data loss, deletion protection",
    "guides/machine-settings": "package, sysctl",
    "guides/maintenance": "certificate renewal, CA, rotation",
    "guides/manifests": "manifest, Helm, Kustomize",
    "guides/metrics": "metrics, Prometheus",
    "guides/moving-environments": "export, import",
    "guides/names-and-routes": "service discovery, ingress",
    "guides/opentofu-and-ansible": "Terraform, Ansible",
    "guides/operating-system": "OS, patch, reboot",
    "guides/operators": "operator, CRD",
    "guides/own-images": "Dockerfile, registry",
    "guides/pod-networks": "CNI",
    "guides/restore": "restore, disaster recovery",
    "guides/scheduled-backups": "backup, S3, restic",
    "guides/slow-lines": "bandwidth, timeout",
    "guides/ssh": "SSH, bastion",
    "guides/troubleshooting": "troubleshooting, error",
    "guides/upgrading-gondolier": "upgrading",
    "guides/versions": "rollout, rollback, zero-downtime",
    "guides/volumes": "persistent volume, migration",
    "guides/wireguard": "WireGuard, encryption, VPN",
    "guides/workloads": "storage, ingress, autoscaling",
    "reference/cli": "CLI",
    "reference/document": "YAML",
    "reference/identity-providers": "SSO, OIDC",
    "reference/machines": "requirements",
    "reference/providers/inventory": "bare metal, VPS",
    "reference/server": "RBAC",
    "start/concepts": "glossary",
    "start/first-cluster": "quick start",
    "start/own-machines": "VPS, bare metal",
    "start/team": "multi-user",
    "start/tutorial": "tutorial, Docker Compose, self-host",
}
"""What somebody who knows the field, but not Gondolier, would type to find each page."""

_TEST_REPORT = re.compile(
    r"\b(never (ran|been run|run on)|not been run|(was|were) (never )?(tried|tested) |ran (by hand|only)|untried)"
)
_DIARY = re.compile(
    r"(?i)\b(in an earlier run|on another day|an hour after one|were available|so far, |for now|we (tried|found|plan)"
    r"|is planned for|since `[0-9a-f]{7}|issue \d+)"
)


def opening(page: str) -> str:
    """A page's title, and its first sentence if that stands right below it."""
    title, following, *_ = prose(page).split("\n\n")
    return title if following.startswith("#") else f"{title} {re.split(r'[.] |[.]$', ' '.join(following.split()))[0]}"


def test_every_guide_has_usual_words() -> None:
    guides = {page.removeprefix("docs/").removesuffix(".md") for page in MANUAL if page.startswith("docs/guides/")}
    assert guides - USUAL_WORDS.keys() == set()


@pytest.mark.parametrize("name", USUAL_WORDS)
def test_the_usual_words_are_in_the_title_or_the_first_sentence(name: str) -> None:
    text = opening(f"docs/{name}.md")
    words = USUAL_WORDS[name].split(", ")
    assert [word for word in words if not re.search(rf"\b{word}(ue|e?s)?\b", text, re.IGNORECASE)] == []


def test_only_one_page_says_what_was_tested() -> None:
    assert [page for page in MANUAL if _TEST_REPORT.search(" ".join(prose(page).split()))] == [TESTED]


@pytest.mark.parametrize("page", MANUAL)
def test_no_table_has_a_paragraph_in_a_cell(page: str) -> None:
    cells = [cell for row in re.findall(r"(?m)^\|.*", prose(page)) for cell in re.split(r"(?<!\\)\|", row)]
    assert [cell for cell in cells if len(cell.split()) > MOST_WORDS_IN_A_CELL] == []


def test_only_a_reference_is_long() -> None:
    sizes = {page: len(PAGES[page].split()) for page in MANUAL if not page.startswith("docs/reference/")}
    assert {page: size for page, size in sizes.items() if size > MOST_WORDS_IN_A_PAGE} == {}


def test_the_guide_for_contributors_is_short() -> None:
    assert len(PAGES["CONTRIBUTING.md"].split()) <= MOST_WORDS_IN_A_PAGE


def test_the_manual_is_short() -> None:
    """Counted as by `wc -w`, so code and the marks of tables count too."""
    assert sum(len(PAGES[page].split()) for page in MANUAL) <= MOST_WORDS


def test_no_page_is_a_diary() -> None:
    assert [(page, match[0]) for page in MANUAL for match in _DIARY.finditer(" ".join(prose(page).split()))] == []
