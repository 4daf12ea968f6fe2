"""Loads what backup.py writes."""

import json
import subprocess
import tarfile
from collections.abc import Iterator
from typing import IO

import datanodes
import node
import review
from backup import ACL, BLOCK_SIZE, FILES, MANIFEST, REPLICATION, XATTRS, forget_members
from hdfs import SYSTEM, Hdfs
from namenode import NameNode
from node import Failure, require

# A DataNode takes a block only if it has room for a whole one.
FULLEST = 0.9

type Entry = tuple[tarfile.TarInfo, IO[bytes] | None]


class Backup:
    """Reads a backup from its start each time, because no disk may have room for it."""

    def __init__(self, id: str) -> None:
        self.id = id
        self.marks: list[str] = []

    def __iter__(self) -> Iterator[Entry]:
        command = ["bash", "-o", "pipefail", "-c", 'pleiad-agent backup "$1" | zstd --decompress', "bash", self.id]

        with subprocess.Popen(command, stdout=subprocess.PIPE) as source:
            try:
                yield from self.entries(tarfile.open(fileobj=source.stdout, mode="r|", bufsize=1 << 16, ignore_zeros=True))  # noqa: SIM115
            except tarfile.TarError as error:
                raise Failure(f"the backup is damaged ({error}); choose another one") from error

        require(source.returncode == 0, "the backup could not be read to its end; try again, or choose another one")

    def entries(self, tar: tarfile.TarFile) -> Iterator[Entry]:
        count, expected = 0, None

        while member := tar.next():
            content = tar.extractfile(member) if member.isfile() else None
            forget_members(tar)

            if member.name == MANIFEST and content:
                manifest = json.load(content)
                expected, self.marks = manifest["entries"], manifest["marks"]
            else:
                count += 1
                yield member, content

        require(count == expected, "the backup is not whole; choose another one")


def unpack(id: str) -> None:
    """Reads the whole backup, so that a restore deletes nothing for one that it cannot load."""
    needed = sum(member.size * int(member.pax_headers.get(REPLICATION, 0)) for member, _ in Backup(id))
    capacity = datanodes.room(NameNode.active().datanodes())

    if needed > FULLEST * capacity:
        raise Failure(
            f"the backup needs {needed / 2**30:.1f} GB with its copies, and the nodes have room for {FULLEST * capacity / 2**30:.1f} GB; "
            "add storage nodes, or run 'pleiad cluster update NAME --data-disk-size GB'"
        )


def restore(id: str) -> None:
    review.leave_safe_mode()
    hdfs = node.retry(300, connect)
    hdfs.refuse_users()

    for name in hdfs.names("/"):
        if f"/{name}" != SYSTEM:
            hdfs.delete(f"/{name}")
    node.retry(3600, await_room)

    loader = Loader(hdfs)
    with hdfs.transferring():
        for member, content in Backup(id):
            loader.add(member, content)
    loader.finish()

    hdfs.admit_users()


def connect() -> Hdfs:
    hdfs = Hdfs(NameNode.active(seconds=300).web)
    require(hdfs.is_set_up(), "HDFS does not have its folders yet")
    return hdfs


def await_room() -> None:
    require(NameNode.active().counts()["PendingDeletionBlocks"] <= 10, "the nodes are still deleting the old blocks")


class Loader:
    """Gives a folder its attributes after its content. That keeps its time, and the content inherits no ACL."""

    def __init__(self, hdfs: Hdfs) -> None:
        self.hdfs = hdfs
        self.folders: list[tarfile.TarInfo] = []

    def add(self, member: tarfile.TarInfo, content: IO[bytes] | None) -> None:
        while self.folders and not member.name.startswith(f"{self.folders[-1].name}/"):
            self.describe(self.folders.pop())

        if content is None:
            self.hdfs.put(path_of(member), "MKDIRS")
            self.folders.append(member)
        else:
            self.create(member, content)
            self.describe(member)

    def finish(self) -> None:
        while self.folders:
            self.describe(self.folders.pop())

    def create(self, member: tarfile.TarInfo, content: IO[bytes]) -> None:
        layout = {"replication": member.pax_headers[REPLICATION], "blocksize": member.pax_headers[BLOCK_SIZE]}
        self.hdfs.create(path_of(member), member.size, chunks(content, member.size), **layout)

    def describe(self, member: tarfile.TarInfo) -> None:
        path = path_of(member)

        if entries := member.pax_headers.get(ACL):
            self.hdfs.put(path, "SETACL", aclspec=full_acl(entries))
        for xattr in json.loads(member.pax_headers.get(XATTRS, "[]")):
            value = {"xattr.value": xattr["value"]} if xattr["value"] else {}
            self.hdfs.put(path, "SETXATTR", flag="CREATE,REPLACE", **{"xattr.name": xattr["name"]}, **value)

        self.hdfs.put(path, "SETPERMISSION", permission=f"{member.mode:o}")
        self.hdfs.put(path, "SETOWNER", owner=member.uname, group=member.gname)
        self.hdfs.put(path, "SETTIMES", modificationtime=round(member.mtime * 1000))


def path_of(member: tarfile.TarInfo) -> str:
    return member.name.removeprefix(FILES)


def full_acl(entries: str) -> str:
    """Adds the entries that HDFS keeps in the mode, which gives them their values afterwards."""
    group = [] if any(entry.startswith("group::") for entry in entries.split(",")) else ["group::---"]
    return ",".join(["user::---", "other::---", *group, entries])


def chunks(content: IO[bytes], size: int) -> Iterator[bytes]:
    while size > 0 and (chunk := content.read(min(size, 1 << 20))):
        size -= len(chunk)
        yield chunk
