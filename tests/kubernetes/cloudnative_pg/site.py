"""An environment whose document installs the operator and a database, and what the operator says about that."""

from __future__ import annotations

import base64
import json
import time
from dataclasses import dataclass, field
from typing import Any

from tests.kubernetes.lab import Lab, document
from tests.kubernetes.ledger import Ledger
from tests.kubernetes.probes import eventually
from tests.mirror import cloudnative_pg, images

NAME, SUBNET, PORT = "books", "10.171.0.0/24", 5432
PATIENCE = 800
IMAGES = ("pause", "coredns", "local-path", "busybox", cloudnative_pg.POSTGRES)

Object = dict[str, Any]


def database(name: str, instances: int, **fields: Any) -> Object:
    """With the operator's defaults, but for Debian's image and its user."""
    image = {"imageName": images.IMAGES[cloudnative_pg.POSTGRES].reference, "postgresUID": 999, "postgresGID": 999}
    return {
        "apiVersion": "postgresql.cnpg.io/v1",
        "kind": "Cluster",
        "metadata": {"name": name},
        "spec": {"instances": instances, "storage": {"size": "1Gi"}, **image, **fields},
    }


def _published_database() -> Object:
    template = {"metadata": {"name": "ledger-public"}, "spec": {"type": "LoadBalancer"}}
    services = {"additional": [{"selectorType": "rw", "serviceTemplate": template}]}
    return database("ledger", 3, enableSuperuserAccess=True, managed={"services": services})


@dataclass
class Site:
    """`cluster` has the fields in which the cluster differs from the sample's; `others` are further databases."""

    lab: Lab
    cluster: Object = field(default_factory=dict)
    others: list[Object] = field(default_factory=list)
    backups: Object | None = None

    def apply(self, *components: Object) -> None:
        """By default with the operator's manifest, and one with the databases."""
        sizes = {"workers": {"count": 3, "max": 5}, "gateways": {"count": 0, "open_ports": [{"port": PORT}]}}
        fields = sizes | {"network": "flannel", "wireguard": True, "addons": {"metrics": False}} | self.cluster
        declared = json.loads(document(self.lab.registry, **fields)) | {"environment": NAME, "firewall": {}}
        declared |= {"backups": self.backups} if self.backups else {}
        declared["provider"]["subnet"] = SUBNET
        manifest = {"kind": "KubernetesManifest", "cluster": "alpha"}
        declared["components"][1:] = components or [
            manifest | {"name": "operator", "files": [str(cloudnative_pg.manifest())]},
            manifest | {"name": "databases", "namespace": NAME, "manifests": [_published_database(), *self.others]},
        ]
        (file := self.lab.home / f"{NAME}.yaml").write_text(json.dumps(declared))
        self.lab.run("apply", str(file))

    def run(self, *words: str, code: int = 0) -> str:
        started = time.monotonic()
        report = self.lab.run(*words, code=code, timeout=PATIENCE)
        print(f"{report}gondolier {' '.join(words)}: {time.monotonic() - started:.0f} s")
        return report

    def kubectl(self, *words: str, check: bool = True) -> str:
        if not (file := self.lab.home / f"{NAME}.kubeconfig").exists():
            file.write_text(self.lab.run("kubeconfig", f"{NAME}/alpha"))
        return self.lab.kubectl(file, "--namespace", NAME, *words, check=check)

    def get(self, *words: str) -> Object:
        return dict(json.loads(self.kubectl("get", *words, "-o", "json")))

    def status(self, name: str = "ledger") -> Object:
        return dict(self.get("clusters.postgresql.cnpg.io", name).get("status", {}))

    def instances(self, name: str = "ledger") -> dict[str, Object]:
        pods = self.get("pods", "-l", f"cnpg.io/cluster={name},cnpg.io/podRole=instance")["items"]
        return {pod["metadata"]["name"]: pod for pod in pods}

    def node_of_primary(self, name: str = "ledger") -> str:
        return str(self.instances(name)[self.status(name)["currentPrimary"]]["spec"]["nodeName"])

    def ready(self, name: str = "ledger") -> int:
        conditions = (each for pod in self.instances(name).values() for each in pod["status"].get("conditions", ()))
        return sum((condition["type"], condition["status"]) == ("Ready", "True") for condition in conditions)

    def wait_until_healthy(self, name: str = "ledger", instances: int = 3) -> None:
        def is_healthy() -> bool:
            time.sleep(2)
            return self.status(name).get("phase") == "Cluster in healthy state" and self.ready(name) == instances

        eventually(is_healthy, f"{name} is healthy", 420)

    def ledger(self) -> Ledger:
        """A client outside of the cluster."""
        (gateway,) = self.get("service", "ledger-public")["status"]["loadBalancer"]["ingress"]
        password = base64.b64decode(self.get("secret", "ledger-superuser")["data"]["password"]).decode()
        return Ledger(gateway["ip"], PORT, password)

    def rows_of(self, instance: str) -> set[int]:
        asking = ("psql", "-Atc", "select number from ledger")
        return set(map(int, self.kubectl("exec", instance, "-c", "postgres", "--", *asking, check=False).split()))

    def failovers(self) -> list[str]:
        """Other than a switchover, which waits for the replica, a failover may lose rows (its docs, "Failover")."""
        return [event["message"] for event in self.get("events", "--field-selector=reason=FailingOver")["items"]]

    def check(self, ledger: Ledger) -> None:
        """Every instance has every acknowledged row, none took over from a failed one, and nothing is left to do."""
        assert ledger.missing() == set()
        self.wait_until_healthy()
        rows = set(ledger.acknowledged)
        for instance in self.instances():
            eventually(lambda name=instance: rows <= self.rows_of(name), f"{instance} has all rows")
        print(f"{len(rows)} rows are on every instance; the longest pause was {ledger.longest_pause():.0f} s")
        assert self.failovers() == []
        assert self.lab.plan(NAME) == []

    def evidence(self) -> str:
        """What the operator and the instances say, for the report of a failed test."""
        questions = (
            ("get", "clusters.postgresql.cnpg.io,pods,pdb,pvc,services,nodes", "-o", "wide"),
            ("get", "pods", "--all-namespaces", "-o", "wide"),
            ("get", "events", "--sort-by=.lastTimestamp"),
            ("logs", "--namespace", "cnpg-system", "deployment/cnpg-controller-manager", "--tail=60"),
            ("logs", "-l", "cnpg.io/cluster", "--prefix", "--tail=40", "--max-log-requests=10"),
        )
        return "\n".join(self.kubectl(*words, "--request-timeout=20s", check=False) for words in questions)
