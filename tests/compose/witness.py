"""A server to which the stand-ins report their runs, and from which they fetch the scripts that they answer.

So nothing is entered, and nothing published, to learn what a service sees; and all three sites are asked alike.
"""

from __future__ import annotations

import shlex
import threading
from collections import Counter
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

_POLL = 50.0
"""Seconds for which a stand-in waits for a question, before it asks again."""

_STRAGGLERS = 2.0


@dataclass
class Hearing:
    """The runs and answers of one machine's services."""

    _changed: threading.Condition = field(default_factory=threading.Condition)
    _runs: set[tuple[str, str]] = field(default_factory=set)
    _round: int = 0
    _questions: dict[str, str] = field(default_factory=dict)
    _answers: dict[str, dict[str, str]] = field(default_factory=dict)

    def runs(self) -> Counter[str]:
        with self._changed:
            return Counter(service for service, _ in self._runs)

    def ask(self, phase: str, looks: Mapping[str, str], seconds: float) -> dict[str, list[str]]:
        """What each container of each service prints for its script; none for one that does not answer in time."""
        with self._changed:
            self._round += 1
            self._answers = {service: {} for service in looks}
            head = f"ROUND={self._round} PHASE={phase}"
            self._questions = {service: f"{head} LOOK={shlex.quote(look)}" for service, look in looks.items()}
            self._changed.notify_all()
            self._changed.wait_for(lambda: all(self._answers.values()), seconds)
            self._changed.wait_for(lambda: False, _STRAGGLERS)
            self._questions = {}
            return {service: sorted(answers.values()) for service, answers in self._answers.items()}

    def question(self, service: str, last_round: int) -> str:
        with self._changed:
            is_asked = self._changed.wait_for(lambda: self._round > last_round and service in self._questions, _POLL)
            return self._questions[service] if is_asked else ""

    def saw(self, service: str, number: int, instance: str, text: str) -> None:
        with self._changed:
            if number == self._round:
                self._answers[service][instance] = text
                self._changed.notify_all()

    def ran(self, service: str, run: str) -> None:
        with self._changed:
            self._runs.add((service, run))


class _Server(ThreadingHTTPServer):
    request_queue_size = 256
    hearings: Mapping[str, Hearing]


class _Handler(BaseHTTPRequestHandler):
    server: _Server

    def do_GET(self) -> None:
        _, _, service, last_round = self.path.split("/")
        self._reply(self._hearing.question(service, int(last_round)))

    def do_POST(self) -> None:
        text = self.rfile.read(int(self.headers["Content-Length"])).decode(errors="replace")
        match self.path.split("/")[1:]:
            case ["ran", service, run]:
                self._hearing.ran(service, run)
            case ["saw", service, number, instance]:
                self._hearing.saw(service, int(number), instance, text)
        self._reply("")

    @property
    def _hearing(self) -> Hearing:
        return self.server.hearings[self.client_address[0]]

    def _reply(self, text: str) -> None:
        # The container that has asked may have been stopped since.
        with suppress(ConnectionError):
            self.send_response(200)
            self.send_header("Content-Length", str(len(text.encode())))
            self.end_headers()
            self.wfile.write(text.encode())

    def log_message(self, format: str, *args: object) -> None:
        pass


@contextmanager
def witness_running(address: str, hearings: Mapping[str, Hearing]) -> Iterator[str]:
    """Serve the hearings, by the addresses of their machines; gives the URL."""
    with _Server((address, 0), _Handler) as server:
        server.hearings = hearings
        (thread := threading.Thread(target=server.serve_forever)).start()
        try:
            yield f"http://{address}:{server.server_port}"
        finally:
            server.shutdown()
            thread.join()
