"""A company's HTTP proxy, behind which there is nothing but the tests' registry, under a name that no DNS knows."""

from __future__ import annotations

import base64
import http.client
import shutil
import threading
from collections.abc import Iterator
from contextlib import closing, contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import urlsplit

MIRROR = "http://harbor.invalid"


@contextmanager
def proxy_running(address: str, registry: str, project: str = "", login: str = "") -> Iterator[str]:
    """Gives the proxy's URL. The images are below `/v2/PROJECT`, for those who have the login ("user:password")."""
    root = f"{MIRROR}/v2/{project}".rstrip("/")
    authorization = f"Basic {base64.b64encode(login.encode()).decode()}" if login else None

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            if self.path.startswith(f"{MIRROR}/v2/") and self.headers["Authorization"] != authorization:
                # Docker sends a login only to a registry that has asked for it.
                self.send_response(401)
                self.send_header("WWW-Authenticate", 'Basic realm="harbor"')
                self.end_headers()
                return
            if not self.path.startswith(f"{root}/"):
                self.send_error(403)
                return
            with closing(http.client.HTTPConnection(urlsplit(registry).netloc, timeout=60)) as onward:
                accepted = {"Accept": ", ".join(self.headers.get_all("Accept", []))}
                onward.request(self.command, f"/v2{self.path.removeprefix(root)}", headers=accepted)
                answer = onward.getresponse()
                self.send_response_only(answer.status)
                for header in answer.getheaders():
                    self.send_header(*header)
                self.end_headers()
                shutil.copyfileobj(answer, self.wfile)

        do_HEAD = do_GET

    with ThreadingHTTPServer((address, 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://{address}:{server.server_port}"
        finally:
            server.shutdown()
