"""The format of a backup: a tar archive with a folder TOPIC-NUMBER of log files for each partition, and then catalog.json."""

import json
import re
import subprocess
import tarfile
from collections.abc import Iterator
from dataclasses import asdict, dataclass
from typing import Self

import node
from layout import Key

NAME = "catalog.json"
SEGMENT = re.compile(r"([\w.-]+)-(\d+)/(\d{20}\.log)", re.ASCII)


@dataclass
class Log:
    copies: int
    start: int
    end: int
    records: int
    size: int


@dataclass
class Topic:
    configs: dict[str, str]
    partitions: list[Log]


@dataclass
class Position:
    """Where a consumer group continues."""

    group: str
    topic: str
    partition: int
    offset: int
    metadata: str


@dataclass
class Catalog:
    topics: dict[str, Topic]
    positions: list[Position]

    def logs(self) -> dict[Key, Log]:
        return {Key(name, number): log for name, topic in self.topics.items() for number, log in enumerate(topic.partitions)}

    def encode(self) -> bytes:
        return json.dumps(asdict(self), indent=1).encode()

    @classmethod
    def decode(cls, data: bytes) -> Self:
        plain = json.loads(data)
        topics = {name: Topic(t["configs"], [Log(**log) for log in t["partitions"]]) for name, t in plain["topics"].items()}
        return cls(topics, [Position(**position) for position in plain["positions"]])


def files_of(backup: str) -> Iterator[tuple[str, bytes]]:
    command = ["bash", "-o", "pipefail", "-c", 'pleiad-agent backup "$0" | zstd --decompress', backup]

    with subprocess.Popen(command, stdout=subprocess.PIPE) as source:
        try:
            with tarfile.open(fileobj=source.stdout, mode="r|", bufsize=1 << 20, ignore_zeros=True) as archive:
                for member in archive:
                    if content := archive.extractfile(member):
                        yield member.name, content.read()
        except tarfile.TarError as error:
            raise node.Failure(f"the backup cannot be read: {error}") from error

    if source.returncode != 0:
        raise node.Failure("the backup cannot be read to its end")


def read_catalog(backup: str) -> Catalog:
    """Reads the whole backup."""
    found = [data for name, data in files_of(backup) if name == NAME]
    if len(found) != 1:
        raise node.Failure(f"the backup has {len(found)} catalogs instead of one; choose another backup")

    return Catalog.decode(found[0])


def segments_of(backup: str) -> Iterator[tuple[Key, str, bytes]]:
    for name, data in files_of(backup):
        if match := SEGMENT.fullmatch(name):
            yield Key(match[1], int(match[2])), match[3], data
