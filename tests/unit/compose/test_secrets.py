"""Secrets leave the document, and arrive as they were."""

from __future__ import annotations

import subprocess

import pytest

from core.model.images.facts import ImageFacts
from core.support.errors import Refusal
from core.workloads.variable_expansion import expand_non_secret, expand_variables
from tests.unit.compose.converting import Converted, converted

PASSWORD = "c0rrect-h0rse"


def variables(result: Converted, name: str) -> dict[str, str]:
    """What the container gets."""
    texts = {
        key: value if isinstance(value, str) else result.secret(value) for key, value in result[name]["env"].items()
    }
    return {key: str(value) for key, value in expand_variables(texts).items()}


def test_each_value_has_one_file_and_stays() -> None:
    db = {"POSTGRES_PASSWORD": PASSWORD, "POSTGRES_USER": "shop", "TOKEN_EXPIRY_TIME": "30m", "SMTP_PASSWORD": ""}
    web = {
        "DATABASE": f"postgres://shop:{PASSWORD}@db/shop",
        "MAIL": "smtp://ada:other-one@mail.example.org",
        "WORD": PASSWORD,
    }
    result = converted({"db": {"image": "postgres:17", "environment": db}, "web": {"environment": web}})
    assert sorted(result.conversion.secrets) == ["db.POSTGRES_PASSWORD", "web.MAIL"]
    assert (variables(result, "db"), variables(result, "web")) == (db, web)
    assert not any(secret in f"{result.text}{result.conversion.notes}" for secret in (PASSWORD, "other-one"))


def test_a_random_key_moves_wherever_its_name_says_so() -> None:
    env = {"KEY_HASH": "f00d" * 5, "APP_ENCRYPTIONKEY": "beef1" * 5, "KEYBOARD": "de-de-qwertz"}
    assert sorted(converted({"web": {"environment": env}}).conversion.secrets) == [
        "web.APP_ENCRYPTIONKEY",
        "web.KEY_HASH",
    ]


def test_a_password_that_is_also_a_name_leaves_the_name() -> None:
    check = {"test": ["CMD", "pg_isready", "-U", "postgres"]}
    spec = {"image": "postgres:17", "environment": {"POSTGRES_PASSWORD": "postgres"}, "healthcheck": check}
    assert converted({"db": spec})["db"]["probe"]["command"] == ["pg_isready", "-U", "postgres"]


@pytest.mark.parametrize("docker", [False, True])
@pytest.mark.parametrize(
    "words",
    [
        ["printf", "%s|", "--password", "it's $a b", "", "x y"],
        ["printf", "%s|", f"-p{PASSWORD}", "*"],
        ["sh", "-c", f"printf '%s|' {PASSWORD} 'a {PASSWORD} b' \"it's {PASSWORD}\""],
        ["sh", "-c", f"cat <<'END'\nkey {PASSWORD} $HOME\nEND"],
    ],
)
def test_commands_and_probes_print_what_they_did(words: list[str], docker: bool) -> None:
    spec = {"environment": {"PASSWORD": PASSWORD}, "entrypoint": words, "healthcheck": {"test": ["CMD", *words]}}
    result = converted({"web": spec | {"restart": "always"}}, docker=docker)
    env, web = variables(result, "web"), result["web"]
    program = web["entrypoint"] if docker else [expand_non_secret(word, env) for word in web["entrypoint"]]
    printed = [
        subprocess.check_output(each, env=env | {"PATH": "/usr/bin:/bin"})
        for each in (words, program, web["probe"]["command"])
    ]
    assert printed == printed[:1] * 3
    assert PASSWORD not in result.text
    assert "$a b" not in result.text


def test_a_docker_host_needs_the_entry_point_for_a_secret_argument() -> None:
    spec = {"image": "redis:8", "command": ["--requirepass", PASSWORD]}
    script = converted({"cache": spec}, docker=True)["cache"]["entrypoint"][2]
    assert script == 'exec docker-entrypoint.sh --requirepass "$SECRET_1"'
    with pytest.raises(Refusal, match="cache: its `command` has a secret"):
        converted({"cache": spec | {"image": "other"}}, docker=True)


def test_an_inline_file_with_a_password_is_a_secret() -> None:
    content = f"user = shop\npassword = {PASSWORD}\n"
    result = converted({"web": {"configs": [{"source": "ini"}]}}, top={"configs": {"ini": {"content": content}}})
    assert result.secret(result["web"]["files"]["/ini"]["secret"]) == content


def test_a_key_for_tokens_moves_but_not_their_algorithm() -> None:
    env = {"JWT_ACCESS": "f00d" * 5, "JWT_ALGORITHM": "HS256"}
    assert list(converted({"web": {"environment": env}}).conversion.secrets) == ["web.JWT_ACCESS"]


def test_a_password_in_a_variable_with_code_moves() -> None:
    env = {"CONFIG": f"web['port'] = '80'\nweb['root_password'] = '{PASSWORD}'"}
    result = converted({"web": {"environment": env}})
    assert (PASSWORD in result.text, variables(result, "web")) == (False, env)


RANDOM = "Qm4tX9vLc2Hs7Pe1Zr8Wd5Ky0Ba3Nf6J"


@pytest.mark.parametrize(
    ("name", "value"),
    [
        *((name, RANDOM) for name in ("ACTIVE_RECORD_ENCRYPTION_PRIMARY_KEY", "SSH_HOST_KEY", "MAX_API_KEY", "OTHER")),
        ("USER_KEY", "f00d" * 5),
        ("DISCORD_WEBHOOK_URL", f"https://discord.example/api/webhooks/100000000000000001/{RANDOM}"),
        ("NOTIFICATION_URLS", f"telegram://100000001:{RANDOM}@telegram?chats=1"),
        ("MINIO_KMS", f"main:{RANDOM}"),
        ("BASIC_AUTH_USERS", "ada:Wm7Yd2Pf5Gz0"),
        ("LOGINS", "ada:$2y$05$abcdefghijklmnopqrstuvwxyz"),
        ("WALLET_MNEMONIC", "one two three four five six"),
        ("ADMIN_PIN", "482913"),
    ],
)
def test_a_secret_value_moves_whatever_its_name(name: str, value: str) -> None:
    result = converted({"web": {"environment": {name: value}}})
    assert (value in result.text, variables(result, "web")) == (False, {name: value})


def test_what_is_no_secret_stays_and_the_doubtful_is_named() -> None:
    doubtful = {"CLIENT_ID": RANDOM, "VAPID_PUBLIC_KEY": RANDOM, "PARTITION_KEY": "customer"}
    env = {"CLASS": "org.example.S3ObjectStoreV2Provider", "OPTS": "-XX:MaxRAMPercentage=75", "TOKEN_TTL": "3600"}
    result = converted({"web": {"environment": doubtful | env}})
    assert result["web"]["env"] == doubtful | env
    assert f"web: {', '.join(doubtful)}: not taken for secret" in result.said("changed")


def test_a_random_password_in_an_address_is_still_the_databases() -> None:
    services = {"db": {"environment": {"PASSWORD": RANDOM}}, "web": {"environment": {"URL": f"db://a:{RANDOM}@db/a"}}}
    assert list(converted(services).conversion.secrets) == ["db.PASSWORD"]


def test_the_images_own_entry_point_takes_a_secret_argument_on_a_docker_host() -> None:
    images = {"example/app:1": ImageFacts(entrypoint=("/start",))}
    result = converted({"web": {"command": ["--password", PASSWORD]}}, images=images, docker=True)
    assert result["web"]["entrypoint"][2] == 'exec /start --password "$SECRET_1"'
