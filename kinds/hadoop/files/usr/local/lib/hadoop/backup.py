"""Writes a snapshot of all files as a tar.

The files are below files/, each folder before its content. Extended headers have what tar has no field for. The last member
is manifest.json, which shows that the backup is whole. One server writes it all, and the parts of the other nodes are empty.
"""

import io
import json
import sys
import tarfile
import time
from collections.abc import Iterator
from contextlib import suppress
from typing import cast

import node
import slots
from hdfs import MARKS, SYSTEM, Hdfs, Status
from namenode import NameNode

FILES = "files"
MANIFEST = "manifest.json"

ACL, XATTRS = "HADOOP.acl", "HADOOP.xattrs"
REPLICATION, BLOCK_SIZE = "HADOOP.replication", "HADOOP.blocksize"


def write(mark: str) -> None:
    if node.slot() != slots.SPARE:
        return

    hdfs = Hdfs(NameNode.active(seconds=300).web)
    node.require(not hdfs.refuses_users(), "a restore has not finished; restore again with --skip-last-backup")

    with node.locked("backup"), hdfs.transferring():
        set_mark(hdfs, mark)
        root = str(hdfs.call("PUT", "/", "CREATESNAPSHOT", snapshotname=f"backup-{time.time_ns()}")["Path"])

        try:
            copy(hdfs, root)
        finally:
            with suppress(node.Failure):  # tidy tries again
                delete_snapshots(hdfs)


def set_mark(hdfs: Hdfs, mark: str) -> None:
    """A folder needs no room on the DataNodes."""
    for name in hdfs.names(MARKS):
        hdfs.delete(f"{MARKS}/{name}")
    if mark:
        hdfs.put(f"{MARKS}/{mark}", "MKDIRS")


def copy(hdfs: Hdfs, root: str) -> None:
    entries = 0

    with tarfile.open(fileobj=sys.stdout.buffer, mode="w|", format=tarfile.PAX_FORMAT, bufsize=1 << 16) as tar:
        for path, status in walk(hdfs, root, ""):
            member = describe(hdfs, root, path, status)
            entries += 1

            if member.size:
                with hdfs.open(root + path) as content:
                    tar.addfile(member, content)
            else:
                tar.addfile(member)
            forget_members(tar)

        manifest = json.dumps({"format": 1, "entries": entries, "marks": hdfs.names(root + MARKS)}).encode()
        last = tarfile.TarInfo(MANIFEST)
        last.size = len(manifest)
        tar.addfile(last, io.BytesIO(manifest))


def forget_members(tar: tarfile.TarFile) -> None:
    """The module would keep the headers of millions of files."""
    vars(tar)["members"].clear()


def walk(hdfs: Hdfs, root: str, folder: str) -> Iterator[tuple[str, Status]]:
    """Keeps its own stack, because HDFS allows deeper paths than Python allows calls."""
    stack = [(folder, hdfs.entries(root + folder))]

    while stack:
        parent, rest = stack[-1]
        if (status := next(rest, None)) is None:
            stack.pop()
        elif (path := f"{parent}/{status['pathSuffix']}") != SYSTEM:
            yield path, status
            if status["type"] == "DIRECTORY":
                stack.append((path, hdfs.entries(root + path)))


def describe(hdfs: Hdfs, root: str, path: str, status: Status) -> tarfile.TarInfo:
    member = tarfile.TarInfo(FILES + path)
    member.uname, member.gname, member.mode = status["owner"], status["group"], int(status["permission"], 8)
    member.mtime = status["modificationTime"] / 1000
    headers: dict[str, str] = {}

    if status["type"] == "DIRECTORY":
        member.type = tarfile.DIRTYPE
    else:
        member.size = status["length"]
        headers |= {REPLICATION: str(status["replication"]), BLOCK_SIZE: str(status["blockSize"])}

    if status.get("aclBit"):
        headers[ACL] = ",".join(cast(dict[str, list[str]], hdfs.call("GET", root + path, "GETACLSTATUS")["AclStatus"])["entries"])
    if xattrs := hdfs.call("GET", root + path, "GETXATTRS", encoding="hex")["XAttrs"]:
        headers[XATTRS] = json.dumps(xattrs)

    member.pax_headers = headers
    return member


def delete_snapshots(hdfs: Hdfs) -> None:
    for name in hdfs.names("/.snapshot"):
        if name.startswith("backup-"):
            hdfs.call("DELETE", "/", "DELETESNAPSHOT", snapshotname=name)


def tidy() -> None:
    """Deletes the snapshot of a backup that was killed. It would keep the blocks of all deleted files."""
    if node.slot() == slots.SPARE:
        with suppress(BlockingIOError), node.locked("backup", wait=False):
            delete_snapshots(Hdfs(NameNode.active().web))
