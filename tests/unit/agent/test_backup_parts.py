"""Which parts make a backup, and which ones retention may delete."""

from __future__ import annotations

from dataclasses import replace

from hypothesis import given
from hypothesis import strategies as st

from core.agent.backups.parts import (
    Counts,
    Part,
    SavedEtcd,
    SavedVolume,
    backup_at,
    backup_times,
    decode_snapshot,
    encode_tag,
    expired,
)

DAY = 86400
MACHINES = ("plane", "one", "two")


def claim(name: str) -> SavedVolume:
    return SavedVolume("claim", f"default/{name}", f"/data/{name}", name, "/shadow", 1)


def plane(day: int, **nodes: str) -> Part:
    """`nodes` has each claim's."""
    etcd = SavedEtcd("/etcd.db", day, 1, places=tuple(f"{node}:/data/{name}" for name, node in nodes.items()))
    return replace(worker("plane", day), etcd=etcd)


def worker(name: str, day: int, *volumes: SavedVolume, origin: str = "") -> Part:
    return Part(f"{name}{day}", "id", "alpha", name, day * DAY, day * DAY, volumes, None, (), origin or name, MACHINES)


def contents(parts: list[Part], time: int) -> dict[str, str]:
    chosen = backup_at(parts, time)
    return {name: part.id for part in chosen for name in [it.name for it in part.volumes] + ["etcd"] * bool(part.etcd)}


def ids(parts: list[Part]) -> list[str]:
    return sorted(part.id for part in parts)


def test_a_dead_machines_claim_comes_from_its_last_part_and_a_deleted_one_from_none() -> None:
    parts = [plane(1, a="one", b="two"), worker("one", 1, claim("a")), worker("two", 1, claim("b")), plane(2, a="one")]
    assert contents(parts, 2 * DAY) == {"etcd": "plane2", "default/a": "one1"}
    assert [is_complete(parts, day * DAY) for day in (1, 2)] == [True, False]


def test_what_an_interrupted_move_has_left_is_not_the_claim_even_if_it_was_saved_later() -> None:
    parts = [plane(1, a="two"), worker("two", 1, claim("a")), plane(2, a="two"), worker("one", 2, claim("a"))]
    assert contents(parts, 2 * DAY)["default/a"] == "two1"


def test_a_host_path_is_in_a_backup_while_its_machine_has_it() -> None:
    first = worker("one", 1, SavedVolume("host-path", "one:/srv", "/srv", "", "/shadow", 1))
    failed = replace(worker("one", 2), others=("host-path one:/srv",))
    for later, expected in ((failed, {"one:/srv": "one1"}), (worker("one", 2), {})):
        assert contents([first, later], 2 * DAY) == expected
    assert contents([first, replace(plane(2), machines=("plane",))], 2 * DAY) == {"etcd": "plane2"}


def test_keep_and_days_each_limit_the_backups() -> None:
    parts = [part for day in range(1, 6) for part in (plane(day, a="one"), worker("one", day, claim("a")))]
    assert backup_times(expired(parts, keep=2, days=60)) == [DAY, 2 * DAY, 3 * DAY]
    assert backup_times(expired(parts, keep=14, days=3)) == [DAY]


def test_incomplete_backups_and_those_of_others_displace_none() -> None:
    parts = [plane(1, a="one"), worker("one", 1, claim("a")), *(plane(day, a="one") for day in range(2, 9))]
    assert expired([*parts, replace(plane(99), identity="other")], keep=1, days=1) == []


def test_the_last_backup_of_a_lost_machine_outlasts_those_of_its_empty_successor() -> None:
    volume = replace(claim("a"), kind="volume")
    parts = [worker("one", 1, volume, origin="lost"), *(worker("one", day, volume) for day in (2, 3, 4))]
    assert ids(expired(parts, keep=1, days=3)) == ["one2", "one3"]
    assert ids(expired(parts, keep=1, days=2)) == ["one1", "one2", "one3"]


@st.composite
def histories(draw: st.DrawFn) -> list[Part]:
    """Claims come, move and go; machines miss backups, fail for a volume, or keep a stale copy."""
    parts, nodes, workers = [], dict[str, str](), st.sampled_from(MACHINES[1:])
    for day in range(1, draw(st.integers(2, 9))):
        nodes = draw(st.just(nodes) | st.dictionaries(st.sampled_from("abc"), workers))
        listed = plane(day, **nodes)
        parts += draw(st.sampled_from([[listed], [listed], [replace(listed, etcd=SavedEtcd("/", day, 1))], []]))
        for name in MACHINES[1:]:
            own = {claim_name for claim_name, node in nodes.items() if node == name}
            saved = own ^ draw(st.just(set[str]()) | st.sets(st.sampled_from("abc"), max_size=1))
            parts += [worker(name, day, *map(claim, sorted(saved)))] * draw(st.sampled_from([1, 1, 1, 0]))
    return parts


@given(histories(), st.integers(1, 4), st.integers(1, 9))
def test_retention_changes_no_backup_that_it_has_to_keep(parts: list[Part], keep: int, days: int) -> None:
    gone = ids(expired(parts, keep, days))
    left, times = [part for part in parts if part.id not in gone], backup_times(parts)
    complete = [time for time in times if is_complete(parts, time)]
    promised = [time for time in complete[-keep:] if time >= complete[-1] - days * DAY]
    for time in (time for time in times if time >= min(promised, default=0)):
        assert contents(left, time) == contents(parts, time)


def test_a_snapshot_is_complete_only_with_the_counts_of_its_tag() -> None:
    part = replace(worker("one", 1, claim("a,ä")), etcd=plane(1, a="one").etcd)
    summary = {"total_files_processed": 3, "total_bytes_processed": 9, "files_unmodified": 1}

    def decoded(counts: Counts | None) -> tuple[Part, bool] | None:
        return decode_snapshot({"id": part.id, "tags": ["mine", encode_tag(part, counts)], "summary": summary})

    assert decoded(Counts(3, 9, 1)) == decoded(Counts(3, 9)) == (part, True)
    assert decoded(Counts(3, 9, 2)) == decoded(None) == (part, False)
    assert [decode_snapshot({"id": "x", "tags": tags}) for tags in (None, ["gondolier-part-1=abc"])] == [None, None]


def is_complete(parts, time):
    """Whether the backup of a time has to take nothing from an earlier one."""
    return {part.time for part in backup_at(parts, time)} == {time}
