"""What is hidden in texts and objects, and what must stay to be of any use."""

from __future__ import annotations

import base64
import gzip
import json
from typing import Any
from urllib.parse import quote

import pytest
from hypothesis import given
from hypothesis import strategies as st

from core.kube.objects.editing import to_yaml
from core.support.redact import HIDDEN, redact
from core.support.redact.known import KnownSecrets
from core.support.redact.names import is_secret_name
from core.support.redact.objects import hide_arguments, hide_secret_data, hide_secrets, secret_data

SECRETS = st.lists(st.text(st.characters(codec="utf-8", exclude_categories=["Cs", "Cc", "Z"]), min_size=6), min_size=1)


def encoded(value: str | bytes) -> str:
    return base64.b64encode(value.encode() if isinstance(value, str) else value).decode()


@given(SECRETS)
def test_no_known_secret_stays_in_any_form(secrets: list[str]) -> None:
    known = KnownSecrets(secrets)
    text = to_yaml(hide_secrets({"args": [f"a {secret} b" for secret in secrets]}, known=known))
    forms = [form for secret in secrets for form in (secret, json.dumps(secret)[1:-1], quote(secret, safe=""))]
    forms += map(encoded, secrets)
    text += known.redact("\n".join(forms))
    assert [form for form in forms if form in text.replace(HIDDEN, "\0")] == []


def test_a_known_secret_is_found_in_parts() -> None:
    known = KnownSecrets(["postgres://app:p%40ss-word@db/shop", "0123456789abcdef", "server:\n  first line\n", "hidd"])
    assert known.hide("login with p@ss-word failed") == "login with [hidden] failed"
    assert known.hide("cut at 0123456789…") == "cut at [hidden]…"
    assert known.hide("server: first line, [hidden]") == "[hidden], [hidden]"
    assert known.hide("server: up") == "server: up"
    for user in ("a", "ab", "abc"):
        assert HIDDEN in known.hide(encoded(f"{user}:0123456789abcdef"))


def test_a_user_who_is_called_like_the_application_is_no_secret() -> None:
    data = {"user": "nginx", "password": "shop", "host": "db-7", "ca.crt": "public"}
    assert list(secret_data({"kind": "Secret", "stringData": data}, {"nginx", "shop"})) == [b"shop", b"db-7"]


SECRET_NAMES = """DB_PASSWORD MYSQL_PWD PGPASSWORD ENCRYPTION_KEY secretKey SECRET_KEY_BASE apiKey APIKEY DB_PASS
    requirepass AWS_SECRET_ACCESS_KEY GITHUB_TOKEN_RO client-secret tls.key connectionString Authorization REDIS_AUTH
    VAULT_SECRET_ID password2 example.org/token JWT_SECRETS"""
OTHER_NAMES = """key secretName secretKeyRef existingSecret PASSWORD_FILE topologyKey publicKey adminPasswordKey
    TOKEN_URL tokenTTL MAX_TOKENS imagePullSecrets bypass passthrough keyspace authorization-mode tokenizer
    secretProviderClass secret.reloader.stakater.com/reload automountServiceAccountToken"""


def test_names_that_are_secret_and_those_that_are_about_one() -> None:
    assert [name for name in SECRET_NAMES.split() if not is_secret_name(name)] == []
    assert [name for name in OTHER_NAMES.split() if is_secret_name(name)] == []


@pytest.mark.parametrize(
    ("text", "shown"),
    [
        ("redis://:hunter2@cache:6379", "redis://:[hidden]@cache:6379"),
        ("amqp://app:ab/hunter2@mq/", "amqp://app:[hidden]@mq/"),
        ("amqp://me@home:hun@ter2@mq/ up", "amqp://me@home:[hidden]@mq/ up"),
        ("app:hunter2@tcp(db:3306)/shop", "app:[hidden]@tcp(db:3306)/shop"),
        ("sent Authorization: Bearer hunter2hunter2 twice", "sent Authorization: Bearer [hidden] twice"),
        ("with SMTP_PASSWORD=a;hunter2 now", "with SMTP_PASSWORD=[hidden] now"),
        ("Server=db;Pwd=hunter2;User=me", "Server=db;Pwd=[hidden];User=me"),
        ("GET /?token=hunter2&page=2", "GET /?token=[hidden]&page=2"),
        ("a: 1\n  password: hunter2 and more\nb: 2", "a: 1\n  password: [hidden]\nb: 2"),
        ("a:\n  token: |\n    hunter2\n\n    more\n  b: 2", "a:\n  token: [hidden]\n  b: 2"),
        ('{"secretKey": "hun\\"ter2", "a": 1}', '{"secretKey": [hidden], "a": 1}'),
        ('"{\\"password\\":\\"hunter 2\\"}"', '"{\\"password\\":[hidden]}"'),
        ('{"name":"DB_PASSWORD","value":"hunter2"}', '{"name":"DB_PASSWORD","value":[hidden]}'),
        ("- name: MYSQL_PWD\n  value: hunter2\n", "- name: MYSQL_PWD\n  value: [hidden]\n"),
        ('["--db-password","hunter2"]', '["--db-password",[hidden]]'),
        ("start --db-password hunter2 --port 80", "start --db-password [hidden] --port 80"),
        ("mysql -uroot -phunter2 shop; ls -p1", "mysql -uroot -p[hidden] shop; ls -p1"),
        ("/bin/mariadb-dump -h db -p'hunter 2' shop", "/bin/mariadb-dump -h db -p[hidden] shop"),
        ("redis-cli -p 6379 -a hunter2 ping", "redis-cli -p 6379 -a [hidden] ping"),
        ("curl -u admin:hunter2 db", "curl -u admin:[hidden] db"),
        ("port 1\nrequirepass hunter2\n", "port 1\nrequirepass [hidden]\n"),
        ("<password>hunter2</password>", "<password>[hidden]</password>"),
        ("sent eyJhbGciOiJI.hunter2hunter2.c2ln", "sent [hidden]"),
    ],
)
def test_what_looks_like_a_secret_is_hidden_once(text: str, shown: str) -> None:
    assert redact(text) == shown
    assert redact(shown) == shown


@pytest.mark.parametrize(
    ("words", "shown"),
    [
        (["env", "A=1", "/usr/bin/mysql", "-uroot", "-phunter 2"], "env A=1 /usr/bin/mysql -uroot -p[hidden]"),
        (["redis-cli", "-p", "6379", "-a", "hunter2"], "redis-cli -p 6379 -a [hidden]"),
        (["mysql", "-p", "shop"], "mysql -p shop"),
        (["mkdir", "-pv", "mysql.d"], "mkdir -pv mysql.d"),
    ],
)
def test_the_short_option_of_a_client_is_hidden(words: list[str], shown: str) -> None:
    assert " ".join(hide_arguments(words, {})) == shown


@pytest.mark.parametrize(
    "text",
    [
        'MountVolume.SetUp failed for volume "tls-secret" : secret "tls" not found',
        "keys/lab/ca.key: Permission denied",
        "rotate encryption-key: done",
        "mysql -u root -p shop && mysql -P3306 -p$MYSQL_PASSWORD",
        "3Mztq5U2w83B10oPw==\n-----END CERTIFICATE-----",
        "--tls-key=/etc/tls/tls.key --token-file /run/token",
        "https://registry:5000/shop/web@sha256:abc",
        "postgres://app:$(DB_PASSWORD)@db/shop",
        'export PASSWORD=$(kubectl get secret db); PGPASSWORD="$DB_PASSWORD" psql',
        "secret:\n  secretName: db\nautomountServiceAccountToken: false",
    ],
)
def test_names_paths_and_references_stay(text: str) -> None:
    assert redact(text) == text


def test_a_pod_keeps_its_references() -> None:
    reference = {"secretKeyRef": {"name": "db", "key": "password"}}
    env = [{"name": "DB_PASSWORD", "valueFrom": reference}, {"name": "TOKEN_FILE", "value": "/token"}]
    volumes = [
        {"name": "a", "secret": {"secretName": "db", "defaultMode": 420, "items": [{"key": "token", "path": "t"}]}},
        {"name": "b", "projected": {"sources": [{"serviceAccountToken": {"path": "token", "expirationSeconds": 60}}]}},
    ]
    container = {"env": env, "envFrom": [{"secretRef": {"name": "db"}}], "args": ["--use-token", "--port", "80"]}
    spec = {"containers": [container], "volumes": volumes, "imagePullSecrets": [{"name": "pull"}]}
    pod = {"kind": "Pod", "metadata": {"name": "web", "labels": {"has-secret": "db"}}, "spec": spec}
    assert hide_secrets(pod) == pod


_COPY = {"apiVersion": "v1", "kind": "Secret", "data": {"former": encoded("another")}}


@pytest.mark.parametrize(
    "annotation",
    [
        json.dumps(_COPY),
        json.dumps({"data": _COPY["data"]}),
        to_yaml(_COPY),
        encoded(json.dumps(_COPY)),
        encoded(gzip.compress(json.dumps(_COPY).encode(), mtime=0)).rstrip("="),
        "it was hunter2",
        f"it was {encoded('hunter2')}",
        "42",
    ],
)
def test_an_annotation_of_any_name_does_not_repeat_a_secret(annotation: str) -> None:
    metadata = {"name": "db", "annotations": {"example.org/before": annotation, "team": "shop"}}
    secret: dict[str, Any] = {"kind": "Secret", "metadata": metadata}
    secret["data"] = {"password": encoded("hunter2"), "pin": encoded("42")}
    for shown in (hide_secret_data(secret), hide_secrets(secret)):
        assert shown["metadata"]["annotations"] == {"example.org/before": HIDDEN, "team": "shop"}


def test_an_annotation_that_configures_a_controller_stays() -> None:
    annotations = {"config": "apiVersion: x/v1\nkind: Mapping\nprefix: /", "icon": "data:image/png;base64,AAAA"}
    service = {"kind": "Service", "metadata": {"name": "web", "annotations": annotations}}
    assert hide_secret_data(service) == service


PIECES = (
    *("a", "a-", " ", "\n", "{ ", "://a", "://a:", ":a", "eyJ-", "Bearer ", "-----BEGIN ", "secret-k…", "--token "),
    *("-u a", "<token>"),
    *("password ", "password=", 'password="', " pwd='", ' pwd=\\"', "token=a;", "name: a\n\n", "\n token: |\n "),
)


@pytest.mark.parametrize("piece", PIECES)
def test_the_time_does_not_grow_with_the_square_of_a_texts_length(piece: str) -> None:
    """It would take minutes: the time limit of tests would end it."""
    text = piece * (100_000 // len(piece))
    pod = {"kind": "Pod", "metadata": {"annotations": {"a": f"pwd=hunter2\n{text}"}}}
    assert "hunter2" not in str(hide_secrets(pod, known=KnownSecrets(["secret-known"])))
