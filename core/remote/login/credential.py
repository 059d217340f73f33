"""kubectl's credential plug-in for the clusters of a server: `python -m core.remote.login.credential HOME URL`."""

from __future__ import annotations

import json
import sys
import time
from pathlib import Path

from core.remote.login.renewal import renewed
from core.remote.login.stored import require_login
from core.support.errors import Refusal, Trouble

API_VERSION = "client.authentication.k8s.io/v1"


def credential(home: Path, url: str) -> dict[str, object]:
    """It ends when the login is to be renewed, so that a long-running client asks again."""
    login = require_login(home)
    if login.server.url != url:
        raise Refusal(f"the home is logged in to {login.server.url}", fix=f"`gondolier login {url}`")
    login = renewed(home, login)
    ending = (
        {"expirationTimestamp": time.strftime("%FT%TZ", time.gmtime(login.renew + 1))} if login.refresh_token else {}
    )
    return {"apiVersion": API_VERSION, "kind": "ExecCredential", "status": {"token": login.token, **ending}}


if __name__ == "__main__":
    try:
        print(json.dumps(credential(Path(sys.argv[1]), sys.argv[2])))
    except Trouble as trouble:
        sys.exit(f"gondolier: {trouble}")
