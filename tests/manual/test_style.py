"""The manual can be searched by the field's words, is short, and says in one place what was tested."""

from __future__ import annotations

import re

import pytest

from tests.manual.pages import PAGES, prose

MANUAL = [page for page in PAGES if page.startswith("docs/")]
TESTED = "docs/reference/tested.md"

USUAL_WORDS = {
    "guides/automation": "CI/CD, GitHub Actions",
    "guides/availability": "high availability, HA, failover, self-healing",
    "guides/backups": "backup, S3",
    "guides/catalogue": "catalog, templates",
    "guides/closed-networks": "air-gapped, offline, proxy",
    "guides/cluster-sizes": "single-node, scaling",
    "guides/cluster-upgrades": "Kubernetes, upgrade",
    "guides/compose": "Docker Compose",
    "guides/console": "console",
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
