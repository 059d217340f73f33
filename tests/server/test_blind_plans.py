"""Whoever may not deploy plans without secrets and without `lookup`; the tests build on each other."""

from __future__ import annotations

import json
from collections.abc import Iterator

import pytest

from tests.mirror.charts import PASSWORD, USER, repository
from tests.releases import needs_helm, write_files
from tests.server.bodies import CLUSTER, Part, body, chart, config_map, in_base64, in_cluster, looked_up, secret
from tests.server.serving import LAB, Api, Server, serving

pytestmark = needs_helm

DOOR, TOKEN = "Door-Of-The-Database", "Token-Of-The-Cluster"
PLANS, DEPLOYMENTS = f"{LAB}/plans", f"{LAB}/deployments"
GRANT = '[[server.grants]]\nenvironments = ["lab"]\nnetworks = ["127.0.0.1"]\n'

SETTINGS = config_map("settings", greeting=".Values.greeting", door=".Values.door | sha256sum")
TELLING = config_map("settings", door=".Values.door | lower", found=f"{looked_up('raw', 'token')} | lower")
CLAIM = """\
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}"""
ROUTE = """\
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: door}
spec: {rules: [{host: "{{ lower .Values.door }}.example.org"}]}"""


def lab(*templates: str, greeting: str = "Hello", others: tuple[Part, ...] = (), **fields: object) -> Part:
    values = {"greeting": greeting, "door": {"kind": "secret", "env": "DOOR"}}
    raw = in_cluster("KubernetesManifest", "raw", manifests=[secret("raw", token=TOKEN)])
    shop = in_cluster("HelmRelease", "shop", chart="shop", values=values, wait=False)
    return body("lab", CLUSTER, raw, shop, *others, files={"shop": chart(*templates)}, secrets={}, **fields)


def unless_looked_up(template: str) -> str:
    return f"{{{{ if not ({looked_up('raw', 'token')}) }}}}\n{template}\n{{{{ end }}}}"


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Server]:
    with serving(tmp_path_factory.mktemp("blind"), settings=GRANT) as running:
        running.admin("PUT", f"{LAB}/draft", lab(SETTINGS, CLAIM) | {"secrets": in_base64({"env:DOOR": DOOR})})
        running.admin.ended(running.admin("POST", DEPLOYMENTS, {}))
        yield running


@pytest.fixture(scope="module")
def review(server: Server) -> Api:
    return server.caller("review", "change", actions=["plan"])


def told(answer: object) -> set[str]:
    return {text for text in (DOOR, TOKEN) if text.lower() in json.dumps(answer).lower()}


def release_step(plan: Part) -> Part:
    step: Part = next(step for step in plan["steps"] if step["id"] == "shop/release")
    return step


def test_a_chart_gets_placeholders_and_no_lookup(review: Api) -> None:
    plan = review("POST", PLANS, {"document": lab(TELLING, CLAIM)})
    assert plan["blind"] and not told(plan)
    assert "with placeholders for secrets and without `lookup`" in release_step(plan)["advice"][0]

    review("PUT", f"{LAB}/draft", lab(f"{{{{ fail (print (lower .Values.door) ({looked_up('raw', 'token')})) }}}}"))
    preview = review("GET", f"{LAB}/preview")
    assert "execution error" in release_step(preview)["trouble"] and not told(preview)
    review("DELETE", f"{LAB}/draft")


def test_the_diff_has_only_what_the_document_changes(review: Api) -> None:
    step = release_step(review("POST", PLANS, {"document": lab(SETTINGS, CLAIM, greeting="Ahoy")}))
    changed = [line for change in step["changes"] for line in change["diff"] if line[0] in "+-"]
    assert {" ".join(line.split()) for line in changed} == {"- greeting: Hello", "+ greeting: Ahoy"}


def test_a_plan_names_the_hidden_content_that_its_author_gives_a_machine(review: Api) -> None:
    box: Part = {
        "kind": "DockerStandaloneHost",
        "name": "box",
        "files": [{"path": "/etc/cron.d/a", "secret": {"env": "DOOR"}}],
    }
    plan = review("POST", PLANS, {"document": lab(SETTINGS, CLAIM, others=(box,))})
    assert "hidden content of /etc/cron.d/a (mode 0600, from $DOOR)" in json.dumps(plan) and not told(plan)


def test_the_plan_of_a_deployer_is_shown_by_the_rights_of_its_reader(server: Server, review: Api) -> None:
    named = config_map("{{ lower .Values.door }}", a="1")
    plan = server.admin("POST", PLANS, {"document": lab(TELLING, named)})
    assert not plan["blind"] and told(plan) == {DOOR, TOKEN}

    shown = review("GET", f"{PLANS}/{plan['id']}")
    changes = [f"{change['action']} {change['subject']}" for change in release_step(shown)["changes"]]
    assert not told(shown) and shown["losses"] == plan["losses"] != []
    assert {"update ConfigMap settings", "delete PersistentVolumeClaim data"} < {*changes}
    assert changes[-1] == "create 1 object"


def test_what_a_chart_opens_is_shown_by_the_rights_of_its_reader(server: Server, review: Api) -> None:
    document = {"document": lab(SETTINGS, CLAIM, ROUTE)}
    blind = review("POST", PLANS, document)
    assert [opening["port"] for opening in release_step(blind)["opens"]] == [80, 443] and not told(blind)

    plan = server.admin("POST", PLANS, document)
    assert {opening["route"] for opening in release_step(plan)["opens"]} == {f"{DOOR.lower()}.example.org"}
    shown = review("GET", f"{PLANS}/{plan['id']}")
    assert [opening["what"] for opening in release_step(shown)["opens"]] == ["ports of shop (hidden)"]
    assert not told(shown)


def test_a_stored_secret_goes_only_where_the_deployed_document_sends_it(server: Server, review: Api) -> None:
    source = write_files(server.directory / "other", chart(config_map("other", a="1"), name="other"))
    with repository(server.directory / "index", source) as url:

        def plan(variable: str, **sent: str) -> Part:
            login = {"username": USER, "password": {"env": variable}}
            remote = {"chart": "other", "repository": f"{url}/private", "version": "1.0.0", "login": login}
            document = lab(SETTINGS, CLAIM, others=(in_cluster("HelmRelease", "other", **remote),))
            return {"document": document | {"secrets": in_base64({f"env:{name}": sent[name] for name in sent})}}

        refusal = review("POST", PLANS, plan("DOOR"), status=409)
        assert "where the deployed document does not: components[3].login.password" in refusal["message"]
        assert "create" in json.dumps(review("POST", PLANS, plan("OWN", OWN=PASSWORD))["steps"])


def test_a_blind_plan_is_deployed_with_the_real_secrets(server: Server, review: Api) -> None:
    only_real = f"{{{{ if {looked_up('raw', 'token')} }}}}\n{config_map('real', a='1')}\n{{{{ end }}}}"
    document = lab(TELLING, CLAIM, only_real)
    assert "ConfigMap real" not in json.dumps(review("POST", PLANS, {"document": document}))

    server.admin.ended(server.admin("POST", DEPLOYMENTS, {"planned": document}))
    live = server.admin("GET", "//clusters/lab/alpha/api/v1/namespaces/default/configmaps")
    assert told(live) == {DOOR, TOKEN} and "real" in {item["metadata"]["name"] for item in live["items"]}
    # Helm's record now has both, in a form that no search for their values finds.
    assert not told(review("POST", PLANS, {"document": lab(SETTINGS, CLAIM)}))


def test_a_loss_that_the_plan_could_not_see_is_accepted_only_by_its_name(server: Server, review: Api) -> None:
    admin, plan = server.admin, review("POST", PLANS, {"document": lab(SETTINGS, unless_looked_up(CLAIM))})
    assert plan["losses"] == []

    refused = admin.ended(admin("POST", DEPLOYMENTS, {"plan": plan["id"]}), "refused")
    assert refused["failure"]["kind"] == "loss-not-accepted" and "could not see these losses" in refused["message"]
    assert "--accept-loss alpha/default/data" in refused["message"]
    admin.ended(admin("POST", DEPLOYMENTS, {"plan": plan["id"], "accept_losses": ["alpha/default/data"]}))


def test_no_approval_covers_a_loss_that_the_plan_could_not_see(server: Server, review: Api) -> None:
    admin = server.admin
    admin("PUT", f"{LAB}/draft", lab(SETTINGS, CLAIM, protected=True))
    admin.ended(admin("POST", DEPLOYMENTS, {}))
    server.configure(f'[server]\napproval = ["lab"]\n{GRANT}')
    plan = review("POST", PLANS, {"document": lab(SETTINGS, unless_looked_up(CLAIM))})
    order = {"plan": plan["id"], "accept_losses": ["alpha/default/data"]}
    assert "have that approved" in admin.ended(admin("POST", DEPLOYMENTS, order), "refused")["message"]
