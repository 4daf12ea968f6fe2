"""Builds a database from a backup and the change log, in a MongoDB of its own that has no network port."""

import contextlib
import json
import shutil
import struct
import subprocess
import time
from collections.abc import Iterator
from datetime import datetime
from pathlib import Path
from typing import IO
from urllib.parse import quote

import bson
import changes
import members
import node
import replay
from bson import Timestamp
from bson.raw_bson import RawBSONDocument
from node import Client, Failure
from pymongo import MongoClient

TERMINATOR = b"\xff\xff\xff\xff"


@contextlib.contextmanager
def server(work: Path) -> Iterator[Client]:
    """Runs MongoDB on the new folder work/data."""
    for folder in (work, work / "data"):
        folder.mkdir(mode=0o700)
        shutil.chown(folder, "mongodb", "mongodb")

    command = ["mongod", f"--dbpath={work}/data", f"--logpath={work}/log", f"--bind_ip={work}/mongod.sock", "--nounixsocket"]
    command += ["--wiredTigerCacheSizeGB=0.25"]
    command += ["--setParameter=ttlMonitorEnabled=false"]  # later entries can refer to documents that have expired by now

    with subprocess.Popen(command, user="mongodb", group="mongodb", extra_groups=[], cwd="/") as process:
        try:
            with MongoClient[node.Document](url_of(work), serverSelectionTimeoutMS=120_000) as client:
                client.admin.command("ping")
                yield client
        finally:
            process.terminate()

    if process.returncode:
        raise Failure(f"MongoDB has failed: {json.loads((work / 'log').read_text().splitlines()[-1])['msg']}")


def url_of(work: Path) -> str:
    return "mongodb://" + quote(str(work / "mongod.sock"), safe="")


def load_backup(work: Path, backup: str) -> Timestamp:
    """Returns the time of the last oplog entry that the backup has."""
    fetch = ["bash", "-o", "pipefail", "-c", 'pleiad-agent backup "$0" | zstd --decompress', backup]
    load = ["mongorestore", "--uri", url_of(work), "--archive", "--oplogReplay", "--stopOnError", "--bypassDocumentValidation"]
    load += ["--numParallelCollections", "2", "--writeConcern", "1"]
    log = work / "restore.log"

    with log.open("wb") as errors, subprocess.Popen(fetch, stdout=subprocess.PIPE) as source:
        sink = subprocess.Popen(load, stdin=subprocess.PIPE, stderr=errors)
        assert source.stdout and sink.stdin

        last = None
        with contextlib.suppress(BrokenPipeError), sink:
            last = pass_archive(source.stdout, sink.stdin)

    if sink.wait():
        reason = next((line for line in log.read_text(errors="replace").splitlines() if "Failed" in line), "mongorestore has failed")
        raise Failure("the backup cannot be loaded: " + reason.split("\t")[-1])
    if source.returncode or not last:
        raise Failure("the backup cannot be read to its end")

    ts: Timestamp = changes.head_of(last)["ts"]
    return ts


def pass_archive(source: IO[bytes], sink: IO[bytes]) -> bytes | None:
    """Copies an archive of mongodump, and returns its last oplog entry.

    After four bytes, an archive consists of blocks. Each has a header that names a collection, documents, and a terminator.
    """
    sink.write(source.read(4))
    header: node.Document | None = None
    last = None

    while len(prefix := source.read(4)) == 4:
        document = prefix if prefix == TERMINATOR else prefix + source.read(max(0, struct.unpack("<i", prefix)[0] - 4))
        sink.write(document)

        if prefix == TERMINATOR:
            header = None
        elif header is None:
            header = bson.decode(document)
        elif header.get("db") == "" and header.get("collection") == "oplog":
            last = document

    return last


def load_changes(client: Client, after: Timestamp, target: datetime | None) -> None:
    """Replays the change log up to a time, or else up to its last mark."""
    until = changes.await_position()

    def entries() -> Iterator[replay.Entry]:
        for raw in changes.read_after(after, until):
            entry = RawBSONDocument(raw)
            if target and entry["wall"] > target:
                return
            yield entry

    replay.apply(client, entries())


def before_test(mark: str) -> None:
    if not mark:
        return

    with node.connect(members.find_primary()) as primary:
        primary.pleiad.marks.replace_one({"_id": "test"}, {"mark": mark}, upsert=True)
        written = changes.position_of(changes.last_entry(primary)["ts"])

    deadline = time.monotonic() + 300
    while changes.await_position() < written:
        if time.monotonic() > deadline:
            raise Failure("the change log has not saved the last five minutes")
        time.sleep(3)


def test_restore(backup: str, mark: str, scratch: str) -> None:
    work = Path(scratch) / "work"

    with server(work) as client:
        last = load_backup(work, backup)
        if not mark:
            return

        load_changes(client, last, None)
        if not client.pleiad.marks.find_one({"mark": mark}):
            raise Failure("the restored database does not have the mark that the test has written")
