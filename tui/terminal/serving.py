"""`gondolier web`: the console in a browser on this computer, protected by a token."""

from __future__ import annotations

import errno
import hmac
import os
import secrets
import shlex
from collections.abc import Awaitable, Callable
from typing import TYPE_CHECKING

import click

from core.cli.output import say
from core.support.startup import module_command

if TYPE_CHECKING:
    import asyncio

    from aiohttp import web
    from aiohttp.typedefs import Middleware
    from textual_serve.server import Server

HOST = "127.0.0.1"
"""The console has full control over its environments, so it never listens on an address that others can reach."""

_COOKIE = "gondolier"

_DRIVER = "tui.terminal.served:ServedDriver"
"""Set in the command, because the library sets its own driver in the environment."""

_SHUTDOWN_SECONDS = 1.0
"""Seconds for pages to close when the server stops."""

_POLICY = (
    "default-src 'self'; script-src 'self' 'unsafe-inline'; style-src 'self' 'unsafe-inline'; font-src 'self' data:; "
    "img-src 'self' data: blob:; connect-src 'self' ws://{host}; frame-ancestors 'none'"
)
"""The library's page loads a font from another host; this policy prevents that, for privacy."""

_FOCUS = """<script>
  new MutationObserver((changes, observer) => {
    if (document.body.classList.contains("-loaded")) {
      observer.disconnect();
      document.querySelector(".xterm-helper-textarea").focus();
    }
  }).observe(document.body, { attributes: true });
</script>"""
"""Gives the terminal the focus as soon as it is connected, which textual_serve's page leaves to a click."""

Handler = Callable[["web.Request"], Awaitable["web.StreamResponse"]]


@click.command("web")
@click.option(
    "--port",
    type=click.IntRange(0, 65535),
    default=8765,
    show_default=True,
    help="Port on the loopback interface; 0 chooses a free one.",
)
def web_(port: int) -> None:
    """Show the console in a browser on this computer; the printed URL contains the token."""
    import asyncio

    from core.cli.running import FAILED, stop

    try:
        asyncio.run(_serve(port))
    except OSError as error:
        if error.errno not in (errno.EADDRINUSE, errno.EACCES):
            raise
        stop(FAILED, f"failed: port {port} cannot be used: {os.strerror(error.errno)} – choose another one with --port")


async def _serve(port: int) -> None:
    from aiohttp import web

    token = secrets.token_urlsafe(32)
    port = port or _free_port()
    # No access log: its first line would contain the token.
    runner = web.AppRunner(await create_app(port, token), access_log=None, shutdown_timeout=_SHUTDOWN_SECONDS)
    stop_event = _stop_event()
    await runner.setup()
    try:
        await web.TCPSite(runner, HOST, port).start()
        say(f"The console is available at {address(port, token)}")
        say("Press Ctrl-C to stop it; runs in progress continue.")
        await stop_event.wait()
    finally:
        # A console that is still open quits at the end of its input, which is the end of this process.
        await runner.cleanup()


def _stop_event() -> asyncio.Event:
    """An event that Ctrl-C and SIGTERM set."""
    import asyncio
    import signal

    stop_event = asyncio.Event()
    for number in (signal.SIGINT, signal.SIGTERM):
        asyncio.get_running_loop().add_signal_handler(number, stop_event.set)
    return stop_event


def address(port: int, token: str) -> str:
    """The URL of the console."""
    return f"http://{HOST}:{port}/?token={token}"


async def create_app(port: int, token: str) -> web.Application:
    """Create the web application; each request needs the token, as a cookie or once in the URL."""
    from textual_serve.server import Server

    # Without `exec`, a signal would end only the shell, and the console would keep running.
    command = "exec " + shlex.join(["env", f"TEXTUAL_DRIVER={_DRIVER}", *module_command("tui")])
    app = _route_requests(Server(command, host=HOST, port=port, title="Gondolier"))
    app.middlewares.extend([guard(f"{HOST}:{port}", token), focus_terminal()])
    app.on_response_prepare.append(set_content_policy(f"{HOST}:{port}"))
    return app


def _route_requests(server: Server) -> web.Application:
    """An application for the server's handlers, because `Server.serve` takes no middleware.

    `Server.handle_index` looks the routes up by their names (textual_serve/server.py).
    """
    import aiohttp_jinja2
    import jinja2
    from aiohttp import web

    app = web.Application()
    aiohttp_jinja2.setup(app, loader=jinja2.FileSystemLoader(server.templates_path))
    app.router.add_get("/", server.handle_index, name="index")
    app.router.add_get("/ws", server.handle_websocket, name="websocket")
    app.router.add_get("/download/{key}", server.handle_download, name="download")
    app.router.add_static("/static", server.statics_path, name="static")
    return app


def set_content_policy(host: str) -> Callable[[web.Request, web.StreamResponse], Awaitable[None]]:
    """Return a handler that forbids the browser, in each response, to contact other hosts."""

    async def add_header(request: web.Request, answer: web.StreamResponse) -> None:
        answer.headers["Content-Security-Policy"] = _POLICY.format(host=host)

    return add_header


def focus_terminal() -> Middleware:
    """Return a middleware that adds a script to the page, so that the first key works."""
    from aiohttp import web

    @web.middleware
    async def add_script(request: web.Request, handler: Handler) -> web.StreamResponse:
        answer = await handler(request)
        if isinstance(answer, web.Response) and answer.content_type == "text/html":
            answer.text = (answer.text or "").replace("</body>", f"{_FOCUS}</body>")
        return answer

    return add_script


def guard(host: str, token: str) -> Middleware:
    """Return a middleware that requires the token, this host name, and requests from the console's own pages.

    The `Host` header is checked because a foreign page can point its own name to this computer's address, and the
    `Origin` header because it can open sockets to it.
    """
    from aiohttp import web

    @web.middleware
    async def require_token(request: web.Request, handler: Handler) -> web.StreamResponse:
        if request.headers.get("Host") != host or request.headers.get("Origin", f"http://{host}") != f"http://{host}":
            raise web.HTTPForbidden(text="only the console's own pages may access it")
        received = request.query.get("token")
        if received is not None and _tokens_match(received, token):
            answer = web.HTTPFound("/")
            answer.set_cookie(_COOKIE, token, httponly=True, samesite="Strict")
            raise answer
        if not _tokens_match(request.cookies.get(_COOKIE, ""), token):
            raise web.HTTPForbidden(text="open the address that `gondolier web` printed")
        return await handler(request)

    return require_token


def _tokens_match(received: str, token: str) -> bool:
    return hmac.compare_digest(received.encode(), token.encode())


def _free_port() -> int:
    import socket

    with socket.socket() as probe:
        probe.bind((HOST, 0))
        port: int = probe.getsockname()[1]
        return port
