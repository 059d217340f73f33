"""Secrets are read the same from every editor, and errors name the file but not the secret."""

from __future__ import annotations

import codecs
import os
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as some

from core.model.schema.secret import SecretReference
from core.store.secrets import read_secret
from core.support.errors import Refusal
from core.support.redact import redact

SECRET = "Schlüssel 4711 "


def in_file(folder: Path, content: bytes) -> SecretReference:
    file = folder / "password"
    file.write_bytes(content)
    return SecretReference(file=str(file))


@pytest.mark.parametrize(
    "content",
    [
        SECRET.encode(),
        f"{SECRET}\n".encode(),
        f"{SECRET}\r\n".encode(),
        f"{SECRET}\r".encode(),
        codecs.BOM_UTF8 + SECRET.encode(),
        f"{SECRET}\r\n".encode("utf-16"),
    ],
)
def test_a_secret_does_not_depend_on_its_encoding(
    content: bytes, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    assert read_secret(in_file(tmp_path, content)) == SECRET
    if b"\0" not in content:
        monkeypatch.setitem(os.environb, b"LAB_SECRET", content)
        assert read_secret(SecretReference(env="LAB_SECRET")) == SECRET


@pytest.mark.parametrize("content", [b"", b"\n", b"\r\n", b"   \n", b"\t\n \n", codecs.BOM_UTF8, codecs.BOM_UTF16_LE])
def test_an_empty_secret_is_refused(content: bytes, tmp_path: Path) -> None:
    with pytest.raises(Refusal, match=r"the secret in .*/password is empty"):
        read_secret(in_file(tmp_path, content))


def test_a_variable_that_is_not_set_or_empty_is_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    for value in (None, "", "\n"):
        monkeypatch.delenv("LAB_SECRET", raising=False) if value is None else monkeypatch.setenv("LAB_SECRET", value)
        with pytest.raises(Refusal, match="variable LAB_SECRET"):
            read_secret(SecretReference(env="LAB_SECRET"))


def test_an_invalid_secret_is_reported_without_its_content(tmp_path: Path) -> None:
    with pytest.raises(Refusal, match=r"/password .*not valid UTF-8.* – save the file with the encoding") as caught:
        read_secret(in_file(tmp_path, SECRET.encode("latin-1")))
    assert "Schl" not in repr(caught.value) + str(caught.value)
    assert redact(str(caught.value)) == str(caught.value)
    assert caught.value.__cause__ is None


def test_an_unknown_home_directory_is_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("HOME")
    monkeypatch.setattr("pwd.getpwuid", lambda number: {}[number])
    with pytest.raises(Refusal, match="HOME is not set"):
        read_secret(SecretReference(file="~/password"))


@given(some.binary(max_size=60))
def test_any_file_is_read_as_a_secret_or_refused(tmp_path_factory: pytest.TempPathFactory, data: bytes) -> None:
    try:
        secret_text = read_secret(in_file(tmp_path_factory.getbasetemp(), data))
    except Refusal as refusal:
        assert refusal.fix
    else:
        assert secret_text
        assert not secret_text.endswith("\n")
