"""The sockets of runs, of the simulator and of forwards work wherever the home and TMPDIR are."""

from __future__ import annotations

from pathlib import Path

from tests.simulator.home import document, home_at

_HOST = """\
  - kind: DockerStandaloneHost
    name: box
    applications:
      - {name: page, image: "nginx:1.29"}
"""


def test_a_deployment_with_paths_that_are_too_long_for_a_socket(tmp_path: Path) -> None:
    deep = tmp_path / ("d" * 110)
    with home_at(deep / "home") as home:
        home.environ["TMPDIR"] = str(deep)
        home.apply(document(workers=1) + _HOST)
        # A new interpreter, because `tempfile` reads TMPDIR only once.
        with home.start("deploy", "lab") as deployment:
            output, _ = deployment.communicate()
        assert deployment.returncode == 0, output
