"""A part as the first version has written it: what restic says of its snapshot, its listing, and restic's dump."""

from __future__ import annotations

import gzip
import io
import json
import tarfile
from pathlib import Path

from core.agent.backups.parts import decode_snapshot
from core.agent.volumes.listing import archive_of

SAMPLE = Path(__file__).with_name("scheduled-1")


def test_its_tag_describes_it() -> None:
    (snapshot,) = json.loads((SAMPLE / "snapshots.json").read_text())
    part, is_complete = decode_snapshot(snapshot) or (None, False)
    assert part and part.etcd and is_complete
    assert (part.identity, part.component, part.machine, part.time) == ("lab-id", "box", "box-1", 1799000000)
    assert (part.etcd.revision, part.etcd.places) == (7, ("box-1:/a",))
    assert [(volume.key, volume.size) for volume in part.volumes] == [("volume data", 34)]


def test_its_volume_becomes_an_archive() -> None:
    dump = io.BytesIO(gzip.decompress((SAMPLE / "dump.tar.gz").read_bytes()))
    content = b"".join(archive_of((SAMPLE / "listing").read_bytes().splitlines(), dump))
    with tarfile.open(fileobj=io.BytesIO(content + bytes(1024))) as archive:
        root, large, link, small, twin = archive.getmembers()
        assert (root.name, root.uid, root.gid, root.mode) == (".", 70, 71, 0o750)
        assert (link.linkname, twin.linkname, small.pax_headers["SCHILY.xattr.user.a"]) == ("small", "./small", "b")
        assert (archive.extractfile(large) or io.BytesIO()).read() == b"three pieces of a large file"
