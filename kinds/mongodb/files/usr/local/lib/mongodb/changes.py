"""The change log: the oplog in a chain of files, each with the entries of at most one minute.

A file is compressed with gzip. Its first document names the next file, and the entries follow. It has only entries that a majority
has, and its bounds depend on nothing but them, so every primary writes the same files.
"""

import gzip
import struct
import subprocess
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import NoReturn

import bson
import members
import node
from bson import Timestamp
from bson.raw_bson import RawBSONDocument
from node import Client, Document, Failure
from pymongo.read_concern import ReadConcern

MINUTE = 60
FILE_BYTES = 32 << 20  # one more entry can follow, and Pleiad takes 64 MB
HEAD = {"ts": 1, "wall": 1}


@dataclass(frozen=True)
class Place:
    """The first entry of a file, and the file's number within its minute."""

    ts: Timestamp
    part: int = 0

    def name(self) -> str:
        return f"{self.ts.time // MINUTE}-{self.part}"


def agent(*arguments: str) -> bytes | None:
    """Returns None for a file that does not exist."""
    result = subprocess.run(["pleiad-agent", "changes", *arguments], capture_output=True, timeout=900, check=False)
    if result.returncode not in (0, 1):
        raise Failure(result.stderr.decode().strip())

    return None if result.returncode else result.stdout


def is_open() -> bool:
    return agent("has", "no-such-file") is None


def position_of(ts: Timestamp) -> str:
    return f"{ts.time:010d}.{ts.inc:010d}"


def rfc3339(time: datetime) -> str:
    return time.isoformat(timespec="milliseconds") + "Z"


def split(data: bytes) -> Iterator[bytes]:
    """Yields the documents without decoding them."""
    at = 0
    while at < len(data):
        (size,) = struct.unpack_from("<i", data, at)
        yield data[at : at + size]
        at += size


def head_of(entry: bytes) -> Document:
    """Decodes only the top level, because users' documents can have what Python cannot represent."""
    fields = RawBSONDocument(entry)
    return {"ts": fields["ts"], "wall": fields["wall"]}


def first_from(client: Client, ts: Timestamp) -> Document | None:
    oplog = client.local.get_collection("oplog.rs", read_concern=ReadConcern("majority"))
    return oplog.find_one({"ts": {"$gte": ts}}, HEAD)


def last_entry(client: Client) -> Document:
    entry = client.local["oplog.rs"].find_one({}, HEAD, sort=[("$natural", -1)])
    if not entry:
        raise Failure("the oplog is empty")

    return entry


def send() -> NoReturn:
    def work(client: Client) -> None:
        if members.is_primary(client):
            send_finished(client)

    node.forever(5, work)


def first_unsent(client: Client) -> Place | None:
    stored = client.config.pleiad.find_one({"_id": "changes"})
    return Place(stored["ts"], stored["part"]) if stored else begin_at(client, Timestamp(1, 0))


def send_finished(client: Client) -> None:
    """Sends all minutes that have ended. The oplog keeps them while Pleiad is down."""
    place = first_unsent(client)

    while place and first_from(client, end_of_minute(place)):
        present = begin_at(client, Timestamp(last_entry(client)["ts"].time // MINUTE * MINUTE, 0))
        first = first_from(client, place.ts)

        if not is_open():
            place = present  # a backup that starts from now on needs nothing earlier
        elif first and first["ts"] != place.ts:
            agent("close", rfc3339(first["wall"]))  # the oplog has dropped entries that were not saved
            place = Place(first["ts"])
        else:
            place = send_file(client, place)

        if place:
            client.config.pleiad.replace_one({"_id": "changes"}, {"ts": place.ts, "part": place.part}, upsert=True)


def begin_at(client: Client, ts: Timestamp) -> Place | None:
    first = first_from(client, ts)
    return Place(first["ts"]) if first else None


def end_of_minute(place: Place) -> Timestamp:
    return Timestamp((place.ts.time // MINUTE + 1) * MINUTE, 0)


def send_file(client: Client, place: Place, stopped_at: datetime | None = None) -> Place | None:
    """Returns the place of the next file. Only a member that has stopped its writes can come to the end of its oplog."""
    entries = read_oplog(client, place)
    if not entries or head_of(entries[0])["ts"] != place.ts:
        raise Failure("the oplog has dropped entries that were not saved")

    last = head_of(entries[-1])["ts"]
    after = first_from(client, Timestamp(last.time, last.inc + 1))
    following = None
    if after:
        following = Place(after["ts"], place.part + 1 if after["ts"] < end_of_minute(place) else 0)
        saved_until = after["wall"] - timedelta(milliseconds=1)
    elif stopped_at:
        saved_until = stopped_at
    else:
        raise Failure("the minute has not ended")

    if agent("has", place.name()) is None:  # another version of gzip could write other bytes
        header = bson.encode({"next": following.name() if following else None})
        with tempfile.NamedTemporaryFile(dir="/var/tmp") as file:
            file.write(gzip.compress(b"".join([header, *entries]), compresslevel=1, mtime=0))
            file.flush()
            agent("put", place.name(), file.name)

    agent("mark", rfc3339(saved_until), position_of(last))
    return following


def read_oplog(client: Client, place: Place) -> list[bytes]:
    entries: list[bytes] = []
    size = 0

    with client.local["oplog.rs"].find_raw_batches({"ts": {"$gte": place.ts, "$lt": end_of_minute(place)}}) as batches:
        for batch in batches:
            for entry in split(batch):
                entries.append(entry)
                size += len(entry)
                if size >= FILE_BYTES:
                    return entries

    return entries


def send_rest(client: Client, stopped_at: datetime) -> None:
    """Saves all entries of a member that takes no writes any more."""
    place = first_unsent(client)
    if not place or begin_at(client, place.ts) != Place(place.ts):
        return  # the log has a gap

    while place:
        place = send_file(client, place, stopped_at)


def await_position() -> str:
    return (agent("await") or b"").decode().strip()


def read_after(ts: Timestamp, until: str) -> Iterator[bytes]:
    """Yields the saved entries that follow one, and fails if they end before a position."""
    name: str | None = Place(ts).name()
    reached = ts

    while position_of(reached) < until:
        content = agent("get", name) if name else None
        if content is None:
            moment = rfc3339(reached.as_datetime().replace(tzinfo=None))
            raise Failure(f"the saved changes have a gap after {moment}; choose an earlier time, or a later backup")

        header, *entries = split(gzip.decompress(content))
        name = bson.decode(header)["next"]

        for entry in entries:
            at = head_of(entry)["ts"]
            if at > reached:
                reached = at
                yield entry
