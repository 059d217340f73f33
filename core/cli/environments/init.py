"""`gondolier init`: a first document from machines or a cloud, or more machines for one."""

from __future__ import annotations

import re
import shlex
import shutil
import textwrap
from dataclasses import asdict, replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click
from click.core import ParameterSource

from core.api.home.init import ROLES, InitFinding, InitRequest, Inquiry
from core.cli.arguments import Choice, UserPath
from core.cli.environments.document_files import read_document_file
from core.cli.output import print_data, say
from core.cli.running import json_option, print_result, reporting_errors, run
from core.support.cleaning import clean_line
from core.support.errors import Refusal

if TYPE_CHECKING:
    from core.api.backend import BackendApi

_FOR_MACHINES = ("key_file", "sudo_password_file", "fingerprints", "accept_new_host_keys", "user", "jump")
_FOR_NEW = ("environment", "domain", "acme_email", "backups", "passphrase_file", "settings", "cloud", "compose", "web")
_FOR_CLOUDS = ("servers", "image", "flavor", "network", "access")
_FLAGS = {"y": "yes", "yes": "yes", "": "no", "n": "no", "no": "no"}
_EXISTING_FILE = UserPath(exists=True, dir_okay=False)

web_option = click.option("--web", metavar="SERVICE[:PORT]", help="The port of the Compose file that gets the domain.")


def _settings(_context: click.Context, _option: click.Parameter, texts: tuple[str, ...]) -> dict[str, str]:
    for text in texts:
        if not re.match(r'[\w./"-]+=.', text):
            raise click.BadParameter(f"{text!r}: write FIELD=VALUE, such as network=flannel")
    return dict(text.split("=", 1) for text in texts)


@click.command()
@click.argument("destinations", metavar="[DESTINATION]...", nargs=-1)
@click.option(
    "--from",
    "source",
    type=UserPath(exists=True, dir_okay=False, allow_dash=True),
    help="The JSON of `tofu output -json` or `ansible-inventory --list`; - is standard input.",
)
@click.option("--add-to", type=_EXISTING_FILE, help="Add the machines to this document, and raise its counts.")
@click.option("--role", type=Choice(ROLES), help="The role of the added machines; a spare one raises no count.")
@click.option("--name", "environment", metavar="NAME", default="site", help="The environment's name; by default site.")
@click.option("-f", "--file", type=UserPath(allow_dash=True), help="The new file, by default NAME.yaml; - prints it.")
@click.option("--docker", is_flag=True, help="Make Docker hosts instead of a cluster.")
@click.option("--compose", type=_EXISTING_FILE, multiple=True, help="Take the applications from this Compose file.")
@click.option("--domain", metavar="NAME", help="Serve the web application under this name, with HTTPS.")
@web_option
@click.option("--acme", "acme_email", metavar="EMAIL", help="Accept Let's Encrypt's terms, for trusted certificates.")
@click.option("--backups", metavar="s3://BUCKET/FOLDER", help="Have the machines write backups there, every night.")
@click.option("--passphrase-file", metavar="FILE", help="The backups' passphrase; a missing file gets a new one.")
@click.option("-l", "--user", metavar="NAME", help="The user for the logins, unless a DESTINATION has one.")
@click.option("-J", "--jump", metavar="DESTINATION", help="The jump host through which the machines are reached.")
@click.option("-i", "--key-file", type=_EXISTING_FILE, help="The private key, if ssh would not find it.")
@click.option("--sudo-password-file", type=_EXISTING_FILE, help="The file with the password for sudo.")
@click.option("--host-key", "fingerprints", metavar="SHA256:...", multiple=True, help="Trust this fingerprint.")
@click.option("--accept-new-host-keys", is_flag=True, help="Trust the keys of hosts that known_hosts does not have.")
@click.option("--cloud", metavar="NAME", help="Use this cloud of clouds.yaml instead of machines.")
@click.option("--servers", metavar="N", type=click.IntRange(1, 1000), help="The number of servers; by default 1.")
@click.option("--image", metavar="NAME", help="Their image; by default one of a supported system.")
@click.option("--flavor", metavar="NAME", help="Their flavor; by default a small one that is large enough.")
@click.option("--network", metavar="NAME", help="The external network, or another one that you can reach.")
@click.option("--access", metavar="ADDRESS", multiple=True, help="An address or network that may use SSH and the API.")
@click.option(
    "--set",
    "settings",
    metavar="FIELD=VALUE",
    multiple=True,
    callback=_settings,
    help="A field of the cluster or Docker host, such as registry.mirror=URL, or provider.FIELD or backups.FIELD.",
)
@click.option("--no-input", is_flag=True, help="Ask nothing, as without a terminal.")
@json_option
def init(
    file: str | None, source: str | None, add_to: str | None, no_input: bool, as_json: bool, **options: Any
) -> None:
    """Look at machines or a cloud, and write a first document for them.

    A DESTINATION is [USER@]HOST[:PORT], or a host of ~/.ssh/config. No machine is changed, and no file but that of
    --add-to.

    \b
      gondolier init root@203.0.113.7
      gondolier init web-1 web-2 web-3 --domain shop.example.org
      gondolier init root@203.0.113.7 --compose compose.yaml
      tofu output -json | gondolier init --from -
      gondolier init --add-to site.yaml root@203.0.113.8 root@203.0.113.9
      gondolier init --cloud mycloud
    """
    from core.cli.prompts import at_terminal

    request, findings = InitRequest(**options), Findings()
    _check_combination(request, source, add_to)
    with reporting_errors():
        request = _with_files(request, source, add_to)
    target = None if file == "-" else Path(file or add_to or f"{request.environment}.yaml")
    request = replace(request, folder=str(target.parent)) if target else request
    asking, in_place = at_terminal(has_input=source == "-") and not no_input, bool(add_to and not file)
    text = run(lambda backend: _write(backend, request, target, findings, asking=asking, in_place=in_place))
    say(err=True)
    if target is None and not as_json:
        print_data(text)
        return
    message = f"wrote {target}; `gondolier up {shlex.quote(str(target))}` deploys it" if target else "nothing written"
    if in_place and text == request.document:
        message = f"nothing was added to {target}"
    fields = {"file": target and str(target), "document": text, "findings": list(map(asdict, findings.shown))}
    print_result(message, as_json=as_json, environment=request.environment, **fields)


def _check_combination(request: InitRequest, source: str | None, add_to: str | None) -> None:
    if source and request.destinations:
        raise click.UsageError("name the machines either with --from or as arguments")
    if request.web and not (request.compose and request.domain):
        raise click.UsageError("--web needs --compose and --domain")
    if request.role and not add_to:
        raise click.UsageError("--role needs --add-to")
    for option in (option for option in init.params if add_to and option.name in _FOR_NEW):
        if click.get_current_context().get_parameter_source(option.name) is not ParameterSource.DEFAULT:
            raise click.UsageError(f"{option.opts[-1]} is for a new document, and does not go with --add-to")


def _with_files(request: InitRequest, source: str | None, add_to: str | None) -> InitRequest:
    from core.api.local.documents import listing_text
    from core.model.document import parse

    if add_to:
        text = read_document_file(Path(add_to)).text
        request = replace(request, document=text, environment=parse(text, add_to).name)
    if source:
        with click.open_file(source, "rb") as stream:
            request = replace(request, listing=listing_text(stream, "standard input" if source == "-" else source))
    return request


class Findings:
    """Prints findings on standard error, below their subjects."""

    def __init__(self) -> None:
        self.shown: list[InitFinding] = []
        self._subject = ""

    def show(self, finding: InitFinding) -> None:
        if finding.subject != self._subject:
            say(("" if self._subject else "\n") + clean_line(finding.subject), err=True)
        say(f"  {clean_line(finding.line)}", err=True)
        self.shown.append(finding)
        self._subject = finding.subject

    async def ask(self, inquiry: Inquiry) -> str:
        self._subject = ""
        return await _ask(inquiry)


async def _write(
    backend: BackendApi,
    request: InitRequest,
    target: Path | None,
    findings: Findings,
    *,
    asking: bool,
    in_place: bool,
) -> str:
    from core.api.local.documents import replace_document, write_document
    from core.api.local.files import require_new_file

    if target and not in_place:
        require_new_file(target)
    if asking and not (request.has_machines or request.cloud):
        request = await _ask_where(backend, request)
    _check_usage(request)
    text = await backend.init.propose(request, findings.show, findings.ask if asking else None)
    if target and not in_place:
        write_document(text, target)
    elif target and request.document not in (None, text):
        replace_document(request.document or "", text, target)
    return text


def _check_usage(request: InitRequest) -> None:
    if request.has_machines == bool(request.cloud):
        raise click.UsageError("name either machines, such as root@203.0.113.7 or with --from, or a cloud with --cloud")
    if request.passphrase_file and not (request.backups or "backups.bucket" in request.settings):
        raise click.UsageError("--passphrase-file needs --backups")
    for option in init.params:
        if option.name in (_FOR_MACHINES if request.cloud else _FOR_CLOUDS) and getattr(request, option.name):
            raise click.UsageError(f"{option.opts[-1]} {'does not go with' if request.cloud else 'needs'} --cloud")


async def _ask_where(backend: BackendApi, request: InitRequest) -> InitRequest:
    from core.model.destinations import destinations_problem, split_destinations

    sources, is_new = await backend.init.sources(), request.document is None
    clouds = sources.clouds if is_new else ()
    explanation = (
        f"Name your machines as for ssh, such as root@203.0.113.7{', or one cloud' * is_new}.",
        f"  Hosts in ~/.ssh/config: {', '.join(sources.hosts) or 'none'}",
        *[f"  Clouds in clouds.yaml: {', '.join(clouds) or sources.trouble or 'none'}"] * is_new,
    )
    inquiry = Inquiry("Machines or cloud" if is_new else "Machines", explanation)
    line = await _ask(replace(inquiry, check=lambda line: "" if line in clouds else destinations_problem(line)))
    return replace(request, cloud=line) if line in clouds else replace(request, destinations=split_destinations(line))


async def _ask(inquiry: Inquiry) -> str:
    """Ask until the answer is valid; the explanation goes to the terminal, too, wherever standard error goes."""
    from core.cli.prompts import ask_edited, ask_hidden

    width = max(40, shutil.get_terminal_size().columns - 1)
    lines = [*inquiry.explanation, *(f"  {number}  {name}" for number, name in enumerate(inquiry.choices, start=1))]
    above = "".join(f"\n{textwrap.fill(clean_line(line), width, break_on_hyphens=False)}" for line in lines)
    suffix = " [y/N] " if inquiry.kind == "flag" else f" [{inquiry.default}]: " if inquiry.default else ": "
    if inquiry.kind == "secret":
        return await ask_hidden(f"{above}\n{inquiry.title}{suffix}")
    while True:
        answer, above = _read_answer(inquiry, (await ask_edited(f"{above}\n{inquiry.title}{suffix}")).strip())
        if not above:
            return answer


def _read_answer(inquiry: Inquiry, typed: str) -> tuple[str, str]:
    """Parse a typed line into the answer and an error text, which is "" if the answer is valid.

    Raises `Refusal` if the line is empty and there is no default.
    """
    if inquiry.kind == "flag":
        return _FLAGS.get(typed.lower(), ""), "" if typed.lower() in _FLAGS else "type y or n"
    if not typed:
        # The end of input also looks like an empty line, so asking again might loop forever.
        if inquiry.default is None:
            raise Refusal(f'"{inquiry.title}" needs an answer', fix="nothing was changed or written")
        return inquiry.default, ""
    if inquiry.choices:
        name = {str(number): name for number, name in enumerate(inquiry.choices, start=1)}.get(typed, typed)
        return name, "" if name in inquiry.choices else "type one of the numbers or names"
    return typed, inquiry.check(typed) if inquiry.check else ""
