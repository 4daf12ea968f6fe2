"""Turns what a consumer fetches into log files that another cluster can use. This module only computes.

Records keep their offsets. What ties a batch to its cluster is taken out: the leader's epoch, and the producer, whose id a new
cluster would give to another one. The format is at https://kafka.apache.org/documentation/#recordbatch.
"""

import struct
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from crc32c import crc32c

HEADER = struct.Struct(">qiibIhiqqqhii")
LENGTH_END = 12
CRC_END = 21

TRANSACTIONAL = 0x10
CONTROL = 0x20

SEGMENT_BYTES = 32 << 20
SEGMENT_OFFSETS = 2**31 - 1  # an index has them as 32 bits


class Header(NamedTuple):
    first: int
    length: int = HEADER.size - LENGTH_END
    leader_epoch: int = 0
    magic: int = 2
    crc: int = 0
    attributes: int = 0
    last_delta: int = 0
    first_time: int = -1
    latest_time: int = -1
    producer: int = -1
    producer_epoch: int = -1
    sequence: int = -1
    records: int = 0

    @property
    def end(self) -> int:
        return self.first + self.last_delta + 1


class Batch(NamedTuple):
    header: Header
    body: bytes = b""


def split(data: bytes) -> Iterator[Batch]:
    """Checks each batch. A response can end within one, which the next response has again."""
    at = 0

    while at + HEADER.size <= len(data):
        header = Header._make(HEADER.unpack_from(data, at))
        end = at + LENGTH_END + header.length
        if end > len(data):
            return
        if header.magic != 2 or end < at + HEADER.size or crc32c(data[at + CRC_END : end]) != header.crc:
            raise ValueError(f"the records at offset {header.first} are damaged")

        yield Batch(header, data[at + HEADER.size : end])
        at = end


def committed(batches: Iterable[Batch], aborted: Iterable[tuple[int, int]]) -> Iterator[Batch]:
    """Leaves out the markers of transactions, and the records of aborted ones, which are listed by first offset and producer."""
    upcoming = sorted(aborted, reverse=True)
    aborting = set()

    for batch in batches:
        header = batch.header
        while upcoming and upcoming[-1][0] < header.end:
            aborting.add(upcoming.pop()[1])

        if header.attributes & CONTROL:
            aborting.discard(header.producer)
        elif not (header.attributes & TRANSACTIONAL and header.producer in aborting):
            yield batch


def encode(batch: Batch) -> bytes:
    attributes = batch.header.attributes & ~TRANSACTIONAL
    header = batch.header._replace(leader_epoch=0, attributes=attributes, producer=-1, producer_epoch=-1, sequence=-1)

    crc = crc32c(HEADER.pack(*header)[CRC_END:] + batch.body)
    return HEADER.pack(*header._replace(crc=crc)) + batch.body


class Segments:
    """Collects the batches of a partition into files, each named by the offset at which it begins."""

    def __init__(self, start: int):
        self.base = start
        self.end = start
        self.data = bytearray()
        self.records = 0
        self.size = 0

    def add(self, batch: Batch) -> Iterator[tuple[str, bytes]]:
        """Yields the file that is complete before this batch, if any."""
        header = batch.header
        self.base = min(self.base, header.first)  # a partition can start within a batch

        if len(self.data) >= SEGMENT_BYTES or header.end - self.base > SEGMENT_OFFSETS:
            yield self.take()
            self.base = header.first

        self.data += encode(batch)
        self.end = header.end
        self.records += header.records

    def finish(self, end: int) -> Iterator[tuple[str, bytes]]:
        """If the last offsets have no records, an empty batch stands for them. Followers would otherwise never reach the end."""
        if self.end < end:
            yield from self.add(Batch(Header(first=end - 1)))
        yield self.take()

    def take(self) -> tuple[str, bytes]:
        data, self.data = bytes(self.data), bytearray()
        self.size += len(data)
        return f"{self.base:020}.log", data
