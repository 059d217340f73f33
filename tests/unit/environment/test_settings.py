"""The settings file: read when it is there, refused with a sentence when it is wrong."""

from __future__ import annotations

from pathlib import Path

import pytest

from core.environment.artifacts import open_artifacts
from core.machines.artifacts import version_table
from core.store.settings import Settings, read_settings
from core.support.errors import Refusal
from tests.recursion import collector_paused


def test_without_a_file_nothing_is_set(tmp_path: Path) -> None:
    assert read_settings(tmp_path / "config.toml") == Settings()


def test_mirrors_and_pins_are_read(tmp_path: Path) -> None:
    file = tmp_path / "config.toml"
    file.write_text('mirrors = ["https://mirror.example"]\n[pins]\n"flannel 0.28.10 amd64" = "00ff"\n')
    settings = read_settings(file)
    assert settings.mirrors == ("https://mirror.example",)
    release = open_artifacts(settings, version_table()).table.release("flannel", "0.28.10", "x86_64")
    assert release.pin == "00ff"


@pytest.mark.parametrize(
    ("text", "sentence"),
    [
        ("mirrors = [", "cannot be read"),
        ("colour = 1", "unknown settings: colour"),
        ("theme = daylight", 'line 1, column 9.: put text in quotes, for example theme = "daylight" – correct'),
        ("theme = “daylight”", "use straight quotes instead of .“"),
        ("theme\u00a0= 'ansi'", r"an ordinary space instead of the one in column 6 .U\+00A0"),
        ("```toml\na = 1\n```", "remove the lines with three backticks"),
        ("a = 1\na = 1", "write each name only once"),
        (f"a = {'[' * 5000}", "nested too deeply"),
        ("mirrors = 'one'", "mirrors must be a list"),
        ("mirrors = ['mirror.example']", "mirrors must be a list of URLs – write mirrors ="),
        ("[pins]\na = 1", "pins must map"),
        ("host_paths = '/srv'", "host_paths must be a list"),
        ("host_paths = ['srv']", "host_paths must be a list of absolute paths"),
    ],
)
def test_a_wrong_file_is_refused_with_a_sentence(tmp_path: Path, text: str, sentence: str) -> None:
    file = tmp_path / "config.toml"
    file.write_text(text, encoding="utf-8")
    with pytest.raises(Refusal, match=sentence), collector_paused():
        read_settings(file)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig"])
@pytest.mark.parametrize("end", ["\n", "\r\n", "\r"])
def test_settings_are_read_however_they_were_saved(encoding: str, end: str, tmp_path: Path) -> None:
    file = tmp_path / "config.toml"
    file.write_bytes(f'# Müller{end}host_paths = ["/srv/Müller"]{end}'.encode(encoding))
    assert read_settings(file).host_paths == ("/srv/Müller",)


def test_settings_in_another_code_page_are_refused_with_line_and_cure(tmp_path: Path) -> None:
    file = tmp_path / "config.toml"
    file.write_bytes('\nhost_paths = ["/srv/Müller"]\n'.encode("latin-1"))
    with pytest.raises(Refusal, match=r"config\.toml: .*line 2: .*not valid UTF-8.*; save the file with the encoding"):
        read_settings(file)


def test_host_paths_are_read_and_have_a_default(tmp_path: Path) -> None:
    file = tmp_path / "config.toml"
    assert read_settings(file).host_paths == ("/srv", "/var/lib/gondolier-data")
    file.write_text('host_paths = ["/data"]')
    assert read_settings(file).host_paths == ("/data",)


def test_a_pin_that_names_too_little_is_refused() -> None:
    with pytest.raises(Refusal, match="does not name"):
        open_artifacts(Settings(pins={"flannel": "00"}), version_table())
