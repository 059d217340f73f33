"""A volume's subdirectory is filled without losing data: by the real script on this computer, and by the simulator."""

from __future__ import annotations

from pathlib import Path
from tempfile import TemporaryDirectory

import pytest

from core.machines.directory_trees import tree_digest
from core.machines.ssh.connection import Connection
from core.machines.subdirectories import Content, Subdirectory, fill, nest, survey
from core.support.errors import Trouble
from tests.simulator.machines.local_trees import HERE, copy_tree, needs_root, source

__all__ = ["source"]

pytestmark = needs_root


@pytest.fixture(params=["real", "simulated"])
def shell(request: pytest.FixtureRequest, link: Connection) -> Connection:
    return HERE if request.param == "real" else link


@pytest.fixture
async def anonymous(shell: Connection, source: Path) -> str:
    await copy_tree(HERE, str(source), shell, f"{source.parent}/volumes/first", "")
    return f"{source.parent}/volumes/first"


@pytest.fixture
def place(tmp_path: Path) -> Subdirectory:
    return Subdirectory(f"{tmp_path}/claim", "lib/my data")


async def write(shell: Connection, directory: str) -> str:
    """Gives a directory other data; returns its digest."""
    with TemporaryDirectory() as folder:
        (other := Path(folder, "data")).mkdir()
        (other / "table").write_text("other")
        await copy_tree(HERE, str(other), shell, directory, "")
    return await tree_digest(shell, directory)


async def test_the_copy_equals_the_original(shell: Connection, anonymous: str, place: Subdirectory) -> None:
    await nest(shell, place)
    assert await survey(shell, [anonymous, str(place)]) == {
        anonymous: Content(True, ""),
        str(place): Content(False, ""),
    }
    assert await fill(shell, place, anonymous) == ""
    assert await tree_digest(shell, str(place)) == await tree_digest(shell, anonymous)
    assert await survey(shell, [str(place)]) == {str(place): Content(True, anonymous)}


async def test_data_that_the_anonymous_volume_hid_is_kept(
    shell: Connection, anonymous: str, place: Subdirectory
) -> None:
    hidden = await write(shell, str(place))
    assert await tree_digest(shell, await fill(shell, place, anonymous)) == hidden
    assert await tree_digest(shell, str(place)) == await tree_digest(shell, anonymous)


async def test_a_repeated_move_has_the_newest_data(shell: Connection, anonymous: str, place: Subdirectory) -> None:
    await fill(shell, place, anonymous)
    newest = await write(shell, anonymous)
    await fill(shell, place, anonymous)
    assert await tree_digest(shell, str(place)) == newest


async def test_a_later_container_displaces_nothing(shell: Connection, anonymous: str, place: Subdirectory) -> None:
    """After a killed move, a container may have started with a new anonymous volume."""
    await fill(shell, place, anonymous)
    await nest(shell, Subdirectory(f"{anonymous}-empty", "."))
    assert await fill(shell, place, f"{anonymous}-empty") == ""
    later = await write(shell, f"{anonymous}-later")
    assert await tree_digest(shell, await fill(shell, place, f"{anonymous}-later")) == later
    assert await tree_digest(shell, str(place)) == await tree_digest(shell, anonymous)


async def test_a_link_in_the_volume_is_not_followed(shell: Connection, anonymous: str) -> None:
    with pytest.raises(Trouble, match="link is a symbolic link"):
        await nest(shell, Subdirectory(anonymous, "link/data"))
