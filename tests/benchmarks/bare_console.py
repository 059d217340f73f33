"""The least that a Textual program does to show a kubeconfig's pods, as the lower bound for `bench_start`."""

# ruff: noqa: E402
import gc

# As in the console, the collector would only slow the imports down.
gc.disable()

import base64
import json
import os
import ssl
from http.client import HTTPSConnection
from pathlib import Path
from tempfile import NamedTemporaryFile

import yaml
from textual.app import App, ComposeResult
from textual.widgets import Static


def pod_names() -> list[str]:
    config = yaml.safe_load(Path(os.environ["KUBECONFIG"]).read_bytes())
    cluster, user = config["clusters"][0]["cluster"], config["users"][0]["user"]
    tls = ssl.create_default_context(cadata=base64.b64decode(cluster["certificate-authority-data"]).decode())
    with NamedTemporaryFile(buffering=0) as file:
        file.write(base64.b64decode(user["client-certificate-data"]) + base64.b64decode(user["client-key-data"]))
        tls.load_cert_chain(file.name)
    connection = HTTPSConnection(cluster["server"].removeprefix("https://"), context=tls)
    connection.request("GET", "/api/v1/pods?limit=45")
    return [pod["metadata"]["name"] for pod in json.load(connection.getresponse())["items"]]


class Bare(App[None]):
    def compose(self) -> ComposeResult:
        yield Static("\n".join(pod_names()))


if __name__ == "__main__":
    Bare().run()
