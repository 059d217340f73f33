"""Draws kubeconfigs: several files whose names collide, every kind of credential, and many spellings of YAML."""

from __future__ import annotations

import base64
import json
import random
import re
from pathlib import Path
from typing import Any

from tests.apiserver.logins.witness import SERVER_NAME, Witness

Fields = dict[str, Any]

TEXTS = (
    *("prod", "10:30", "2026-01-01T10:00:00Z", "2026-13-01", "=", "1.2.3", "0x", "1_a", "größe", "a b", "a#b", "<<"),
    *("arn:aws:eks:eu-west-1:123456789012:cluster/shop", "kim@example.org", "no", "0644", "1e3", "null", "$(A) %s"),
)
_NEED_QUOTES = re.compile(r"no|0644|1e3|null|<<|[-\[{&*!|>'\"%@`#].*|.*(: | #|[,\[\]{}?\n]).*|.*:|", re.DOTALL)
"""What kubectl would not read as this text."""

_VERSIONS = ("client.authentication.k8s.io/v1", "client.authentication.k8s.io/v1beta1")

_PLUGIN = """\
#!/bin/sh
printf '%s\\0' "$KUBERNETES_EXEC_INFO" "$0" "$FIRST" "$SECOND" "$@" > "$PLUGIN_RECORD"
cat <<'END'
{answer}
END
"""


class Generator:
    """Writes the kubeconfigs of one seed below a directory."""

    def __init__(self, seed: int, directory: Path, witness: Witness) -> None:
        self._random = random.Random(seed)
        self._root = self._directory = directory
        self._witness = witness
        self._names = self._random.sample(TEXTS, 2)
        self._count = 0

    def write(self) -> list[Path]:
        """The files for $KUBECONFIG; together they have a context, a cluster and a user of each name."""
        paths = [self._root / f"folder{number}" / "config" for number in range(self._random.randint(1, 3))]
        for path in paths:
            self._directory = path.parent
            path.parent.mkdir()
            path.write_bytes(self._spell(self._config(complete=path == paths[-1])))
        return [*self._random.sample([self._root / "absent", paths[0]], self._random.randint(0, 1)), *paths]

    def _config(self, *, complete: bool) -> Fields:
        config: Fields = self._some({"apiVersion": "v1", "kind": "Config", "preferences": {}, "unknown": ["x"]}, 0.6)
        for part, draw in (("cluster", self._cluster), ("user", self._user), ("context", self._context)):
            names = [name for name in self._names if complete or self._chance(0.5)]
            config[f"{part}s"] = [{"name": name, part: draw()} for name in names] or self._pick([], None)
        return config | self._some({"current-context": self._pick("", *self._names)}, 0.7)

    def _context(self) -> Fields:
        names = {"cluster": self._pick(*self._names), "user": self._pick(*self._names)}
        return names | self._some({"namespace": self._pick("shop", "", None)}, 0.5)

    def _cluster(self) -> Fields:
        witness = self._witness
        suffix = self._pick("", "", "/", "/k8s/clusters/c-1", "/a%20b/", "/prefix?unused=1")
        if self._chance(0.12):
            return {"server": self._pick(f"http://{witness.plain}{suffix}", witness.plain)}
        authority = witness.pki.authority("other-ca" if self._chance(0.05) else "ca")
        trust = (
            {"insecure-skip-tls-verify": True} if self._chance(0.2) else self._pem("certificate-authority", authority)
        )
        settings = {
            "name": "client.authentication.k8s.io/exec",
            "extension": {"number": 0.5, "list": [self._text(), True, 7]},
        }
        options = {
            "insecure-skip-tls-verify": False,
            "tls-server-name": self._pick(SERVER_NAME, SERVER_NAME, "", "wrong.example"),
            "proxy-url": f"http://{self._pick('', 'kim:s3cret@')}{witness.proxy}",
            "disable-compression": True,
            "extensions": [settings, {"name": "other", "extension": {"version": "1"}}],
        }
        return {"server": f"https://{witness.secure}{suffix}"} | self._some(options, 0.25) | trust

    def _user(self) -> Fields:
        ways = (self._token, self._token_file, self._password, self._certificate, self._plugin, self._provider)
        user: Fields = self._some({"token": "", "username": None, "exec": None}, 0.1)
        for way in self._random.choices(ways, (2, 1, 1, 2, 4, 1), k=self._pick(1, 1, 2)):
            user |= way()
        extra = {self._pick("scopes", "example.org/team", "a b+%ä"): [self._text(), "x"]}
        others = self._some({"as-uid": "u-42", "as-groups": [self._text(), "ops"], "as-user-extra": extra}, 0.4)
        return user | (others | self._some({"as": self._text()}, 0.9) if self._chance(0.3) else {})

    def _token(self) -> Fields:
        return {"token": self._text()}

    def _token_file(self) -> Fields:
        content = f"from-file-{self._count}{self._pick('', chr(10))}"
        return {"tokenFile": self._file(content.encode())}

    def _password(self) -> Fields:
        return {"username": self._text(), "password": self._text()}

    def _certificate(self) -> Fields:
        pair = self._witness.pki.pair(self._pick("ada", "kim"))
        unset = dict.fromkeys(("client-certificate", "client-certificate-data", "client-key", "client-key-data"))
        return unset | self._pem("client-certificate", pair.certificate) | self._pem("client-key", pair.key)

    def _provider(self) -> Fields:
        claims = json.dumps({"exp": self._pick(2**33, 2.0**33), "name": self._text()}, ensure_ascii=False)
        token = f"e30.{base64.urlsafe_b64encode(claims.encode()).decode().rstrip('=')}.e30"
        config = {"id-token": token, "client-id": "k", "idp-issuer-url": f"https://{self._witness.secure}"}
        return {"auth-provider": {"name": "oidc", "config": config}}

    def _plugin(self) -> Fields:
        version, pair = self._pick(*_VERSIONS), self._witness.pki.pair("plugin")
        token = {"token": f"from-plugin-{self._count}"}
        certificate = {"clientCertificateData": pair.certificate.decode(), "clientKeyData": pair.key.decode()}
        status = self._pick(token, token, certificate, token | certificate)
        answer = json.dumps({"apiVersion": version, "kind": "ExecCredential", "status": status})
        options = {
            "args": self._pick(None, self._random.sample((*TEXTS, "", "--flag=a, b"), 4)),
            "env": self._pick(None, [{"name": self._pick("FIRST", "SECOND"), "value": self._text()} for _ in "ab"]),
            "provideClusterInfo": self._chance(0.7),
        }
        mode = {"interactiveMode": self._random.choices(("Never", "IfAvailable", "Always"), (5, 5, 1))[0]}
        plugin = {"apiVersion": version, "command": self._file(_PLUGIN.format(answer=answer).encode(), program=True)}
        return {"exec": plugin | self._some(options, 0.7) | self._some(mode, 1 if version == _VERSIONS[0] else 0.5)}

    def _pem(self, field: str, content: bytes) -> Fields:
        if self._chance(0.5):
            return {field: self._file(content)}
        return {f"{field}-data": self._pick(base64.b64encode, base64.encodebytes)(content).decode()}

    def _file(self, content: bytes, *, program: bool = False) -> str:
        self._count += 1
        path = self._directory / f"file {self._count}"
        path.write_bytes(content)
        path.chmod(0o700)
        # There is no such folder: kubectl removes `..` without looking.
        spellings = (str(path), f"./{path.name}", f"../{path.parent.name}/{path.name}", f"gone/../{path.name}")
        return str(self._pick(*spellings, *(() if program else (path.name,))))

    # Spelling

    def _spell(self, config: Fields) -> bytes:
        if self._chance(0.15):
            return json.dumps(config, indent=self._pick(None, "\t"), ensure_ascii=self._chance(0.5)).encode()
        text = self._pick("", "---\n", "# Mine\n") + self._block(config, "").lstrip("\n") + "\n"
        text += self._pick("", "", "---\n", "...\n", "---\ncurrent-context: second\n")
        encoding: str = self._pick("utf-8", "utf-8", "utf-8-sig", "utf-16")
        return str(text).replace("\n", self._pick("\n", "\n", "\r\n")).encode(encoding)

    def _block(self, value: Any, indent: str) -> str:
        if not (value and isinstance(value, dict | list)) or (indent and self._chance(0.2)):
            return f" {self._flow(value)}"
        if isinstance(value, list):
            return "".join(f"\n{indent}-{self._block(item, f'{indent}  ')}" for item in value)
        lines = [f"\n{indent}{self._flow(name)}:{self._block(item, f'{indent}  ')}" for name, item in value.items()]
        if indent and self._chance(0.15):
            name, item = self._pick(*value.items())
            # Whether the field or its repetition counts depends on their order.
            other = {name: "other" if name in ("token", "password", "as", "namespace") and item else item}
            repeated = self._pick(f"<<: {self._flow(other)}", self._flow(other)[1:-1])
            lines.insert(self._random.randint(0, len(lines)), f"\n{indent}{repeated}")
        return "".join(lines)

    def _flow(self, value: Any) -> str:
        if isinstance(value, dict):
            return "{" + ", ".join(f"{self._flow(name)}: {self._flow(item)}" for name, item in value.items()) + "}"
        if isinstance(value, list):
            return f"[{', '.join(map(self._flow, value))}]"
        if isinstance(value, str):
            quoted = _NEED_QUOTES.fullmatch(value) or self._chance(0.2)
            return json.dumps(value, ensure_ascii=False) if quoted else value
        if isinstance(value, bool):
            return str(self._pick(*(("true", "yes", "On", "y") if value else ("false", "no", "OFF"))))
        return str(self._pick("null", "~")) if value is None else str(value)

    # Chance

    def _text(self) -> str:
        return self._random.choice(TEXTS)

    def _pick(self, *choices: Any) -> Any:
        return self._random.choice(choices)

    def _chance(self, probability: float) -> bool:
        return self._random.random() < probability

    def _some(self, fields: Fields, probability: float) -> Fields:
        return {name: value for name, value in fields.items() if self._chance(probability)}
