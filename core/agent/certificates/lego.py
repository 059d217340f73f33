"""Runs lego in a temporary folder with the files of one account and one certificate.

Sources in lego 5: cmd/cmd_run.go, cmd/cmd_run_renew.go, and cmd/internal/storage for the files.
"""

from __future__ import annotations

import json
import os
import re
import signal
import ssl
import subprocess
import tempfile
import threading
import time
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from functools import lru_cache
from pathlib import Path
from urllib.parse import quote, quote_plus

from core.agent.certificates.records import Record, Records, certificate_name
from core.agent.certificates.schedule import RATE_LIMITED
from core.agent.certificates.settings import AcmeSettings

TIMEOUT = 150
_DNS_TIMEOUT = 3600 + TIMEOUT
"""lego itself limits the wait for a new record; for its slowest providers, to an hour."""


@lru_cache(maxsize=1024)
def validity(certificate: bytes) -> tuple[float, float]:
    """When the first certificate of a chain starts and ends; zeros if it is none."""
    done = subprocess.run(["openssl", "x509", "-noout", "-dates"], input=certificate, capture_output=True, check=False)
    times = [ssl.cert_time_to_seconds(line.partition("=")[2]) for line in done.stdout.decode().splitlines()]
    return (times[0], times[1]) if times else (0, 0)


@dataclass(frozen=True)
class Lego:
    """`credentials` may have `directory.crt`, `account.key` and `dns.json`; answers to HTTP-01 go into `webroot`."""

    settings: AcmeSettings
    credentials: Path
    webroot: Path

    def run(self, host: str, records: Records) -> tuple[Records, str]:
        """Order a certificate if there is none or it is due; returns the new records, and the error if any."""
        account, name = self.settings.account, certificate_name(self.settings.directory, host)
        # An authority refuses an order that replaces another account's certificate (RFC 9773, section 5).
        flags = ["--ari-disable"] if name in records and records[name].account != account else []
        with tempfile.TemporaryDirectory() as folder:
            _unpack(Path(folder), (records[key] for key in (account, name) if key in records))
            error = self._call([f"--path={folder}", f"--domains={host}", *flags])
            after = dict(self._collect(Path(folder), name))
        if self.settings.key_id and account not in after:
            # After a refused binding, lego goes on without an account, and reports only what follows from that.
            error = f"no account was registered with `acme.external_account`: {error or 'it was refused'}"
        return {key: new for key, new in after.items() if key not in records or records[key].files != new.files}, error

    def _call(self, flags: list[str]) -> str:
        settings = self.settings
        command = [settings.lego, "--log.format=json", "run", "--accept-tos", f"--server={settings.directory}"]
        command += [f"--email={settings.email}", f"--account-id={settings.account}", "--user-agent=gondolier"]
        command += ["--cert.name=host", "--cert.timeout=90", "--no-random-sleep"]
        try:
            secrets = self._dns_secrets()
            code, lines = self._follow([*command, *self._challenge(), *flags], self._variables() | secrets)
        except (OSError, ValueError) as failure:
            return str(failure)
        print(_hide("".join(lines), secrets.values()).strip())
        if not code:
            return ""
        error = " ".join(_hide(_message(lines[-1]) if lines else "", secrets.values()).split())[:600]
        if code == -signal.SIGKILL and RATE_LIMITED not in error:
            return f"no result from {settings.directory} within {self._timeout} s: {error}".removesuffix(": ")
        return error or f"lego ended with {code}"

    @property
    def _timeout(self) -> int:
        return _DNS_TIMEOUT if self.settings.dns_provider else TIMEOUT

    def _follow(self, command: list[str], variables: dict[str, str]) -> tuple[int, list[str]]:
        """The exit code and log. A rate limit ends lego, which would sleep for hours (cmd/internal/retryable.go)."""
        lines = []
        with subprocess.Popen(command, env=variables, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as process:
            (timer := threading.Timer(self._timeout, process.kill)).start()
            for line in process.stdout or ():
                lines.append(line.decode(errors="replace"))
                if RATE_LIMITED in lines[-1]:
                    process.kill()
                    break
            timer.cancel()
        return process.returncode, lines

    def _challenge(self) -> list[str]:
        if not (provider := self.settings.dns_provider):
            return ["--http", f"--http.webroot={self.webroot}"]
        return [f"--dns={provider}", *(f"--dns.resolvers={server}:53" for server in self.settings.dns_resolvers)]

    def _variables(self) -> dict[str, str]:
        """Without a PATH: libraries of providers would try other programs for a login, such as Azure's `az`."""
        variables = {**os.environ, **self.settings.dns_variables, "PATH": ""}
        if (authority := self.credentials / "directory.crt").exists():
            variables["LEGO_CA_CERTIFICATES"] = str(authority)
        if self.settings.key_id:
            key = (self.credentials / "account.key").read_text(encoding="utf-8")
            variables |= {"LEGO_EAB": "true", "LEGO_EAB_KID": self.settings.key_id, "LEGO_EAB_HMAC": key}
        return variables

    def _dns_secrets(self) -> dict[str, str]:
        file = self.credentials / "dns.json"
        return dict(json.loads(file.read_text(encoding="utf-8"))) if file.exists() else {}

    def _collect(self, folder: Path, name: str) -> Iterator[tuple[str, Record]]:
        account = self.settings.account
        # lego would try to recover an account without a registration, and never register it.
        if any(
            json.loads(path.read_text(encoding="utf-8"))["registration"]
            for path in folder.glob("accounts/*/*/account.json")
        ):
            yield account, Record(account, _pack(folder, folder.glob("accounts/*/*/*")), time.time())
        paths = [folder / f"certificates/host.{suffix}" for suffix in ("crt", "key", "json")]
        if all(path.exists() for path in paths):
            yield name, Record(account, _pack(folder, paths), *validity(paths[0].read_bytes()))


def _pack(folder: Path, paths: Iterable[Path]) -> dict[str, str]:
    return {str(path.relative_to(folder)): path.read_text(encoding="utf-8") for path in paths}


def _unpack(folder: Path, records: Iterable[Record]) -> None:
    for record in records:
        for name, text in record.files.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_text(text, encoding="utf-8")


def _message(line: str) -> str:
    """The error in a line of lego's log, or else what it says."""
    try:
        entry = json.loads(line)
        return str(entry.get("error") or entry["msg"]).removeprefix("retry: ")
    except (ValueError, KeyError, AttributeError):
        return line


def _hide(text: str, secrets: Iterable[str]) -> str:
    """Providers put tokens into URLs, which errors quote. A value may be a list, such as `zone:token,zone:token`."""
    parts = {part for value in secrets for part in (value, *re.findall(r'[^\s,:"\\]{8,}', value))}
    forms = {form for part in parts for form in (part, quote(part), quote_plus(part), json.dumps(part)[1:-1])}
    # A shorter value occurs in any text, such as the date at which a rate limit ends.
    for form in sorted((form for form in forms if len(form) > 4), key=len, reverse=True):
        text = text.replace(form, "[hidden]")
    return text
