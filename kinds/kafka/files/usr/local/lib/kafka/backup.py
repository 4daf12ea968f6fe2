"""Writes a backup. It reads the partitions as a consumer of committed records, so leaders may change meanwhile."""

import io
import sys
import tarfile
import time
from collections.abc import Iterable, Iterator
from typing import Any

import accounts
import batches
import catalog
import layout
import leaving
import node
from catalog import Catalog, Log, Position, Topic
from cluster import EARLIEST, Cluster, committed_on
from layout import Key, Partition

TOPIC_RESOURCE = 2
SET_ON_TOPIC = 1
READ_COMMITTED = 1
FETCH_BYTES = 8 << 20


class Deleted(Exception):
    """A user has deleted the topic since the backup began."""


class Reader:
    """Fetches one partition from whichever broker leads it."""

    def __init__(self, cluster: Cluster, partition: Partition, topic_id: object):
        self.cluster = cluster
        self.partition = partition
        self.topic_id = topic_id
        self.position = 0

    def batches(self, is_compacted: bool) -> Iterator[batches.Batch]:
        """Reads up to the present end. A compaction can drop a record for the sake of a later one, so such a topic is read until it ends."""
        end = None

        while end is None or self.position < end:
            response = node.retry(120, self.fetch)
            if end is None or is_compacted:
                end = response.last_stable_offset

            try:
                fetched = list(batches.split(bytes(response.records or b"")))
            except ValueError as error:
                raise node.Failure(f"partition {self.partition.key}: {error}; restore an earlier backup, or delete the topic") from error

            aborted = [(t.first_offset, t.producer_id) for t in response.aborted_transactions or []]
            yield from batches.committed(fetched, aborted)

            if fetched:
                self.position = fetched[-1].header.end
            elif self.position < end:
                raise node.Failure(f"partition {self.partition.key} has no records between the offsets {self.position} and {end}")

    def fetch(self) -> Any:
        wanted = {"partition": self.partition.key.number, "fetch_offset": self.position, "partition_max_bytes": FETCH_BYTES}
        topics = [{"topic_id": self.topic_id, "partitions": [wanted]}]

        try:
            broker = self.cluster.broker(self.partition.leader)
            response = broker.ask("Fetch", max_bytes=FETCH_BYTES, isolation_level=READ_COMMITTED, topics=topics)
        except node.Failure:
            self.locate()
            raise

        return response.responses[0].partitions[0]

    def locate(self) -> None:
        """Follows a new leader, and skips what has expired meanwhile."""
        key = self.partition.key
        partitions = self.cluster.partitions()
        if self.cluster.topic_ids.get(key.topic) != self.topic_id:
            raise Deleted

        self.partition = next(p for p in partitions if p.key == key)
        self.position = max(self.position, self.cluster.offsets([self.partition], EARLIEST).get(key, 0))


def write(mark: str) -> None:
    cluster = Cluster()
    if node.retry(60, lambda: writer(cluster)) != node.identity().id:
        return

    if accounts.CLOSED & accounts.rules(cluster.entry):
        raise node.Failure("a restore has not finished; wait for it, or restore again with --skip-last-backup")

    node.retry(60, lambda: cluster.write_own(mark))
    positions = node.retry(120, lambda: positions_of(cluster))  # first, so that no group skips a record

    with tarfile.open(fileobj=sys.stdout.buffer, mode="w|", bufsize=1 << 20) as archive:
        topics = save_topics(cluster, archive)
        add_files(archive, "", [(catalog.NAME, Catalog(topics, positions).encode())])


def writer(cluster: Cluster) -> int:
    """One broker writes everything, and the other parts are empty. Those fail if it is down, or the backup would have nothing."""
    lost = leaving.lost_members(cluster)
    first = min((m for m in cluster.members() if m not in lost), key=lambda m: m.id)
    if not first.is_up:
        raise node.Failure(f"the broker on {first.address} is down")

    return first.id


def positions_of(cluster: Cluster) -> list[Position]:
    def coordinators() -> list[tuple[int | None, int]]:
        return [(p.leader, p.epoch) for p in cluster.partitions() if p.key.topic == layout.OFFSETS_TOPIC]

    before = coordinators()
    positions = [
        Position(group, key.topic, key.number, p.committed_offset, p.metadata or "")
        for leader in {leader for leader, _ in before}
        for group, committed in committed_on(cluster.broker(leader)).items()
        for key, p in committed.items()
    ]

    cluster.await_controller()
    if coordinators() != before:
        raise node.Failure("consumer groups have moved to other brokers while they were listed")

    return positions


def save_topics(cluster: Cluster, archive: tarfile.TarFile) -> dict[str, Topic]:
    partitions = [p for p in node.retry(120, cluster.partitions_with_moves) if not p.is_internal or p.key.topic == layout.OWN_TOPIC]
    starts = node.retry(120, lambda: cluster.offsets(cluster.partitions(), EARLIEST))
    topic_ids = dict(cluster.topic_ids)
    topics: dict[str, Topic] = {}

    for partition in partitions:
        name = partition.key.topic
        try:
            if partition.key.number == 0:
                topics[name] = Topic(configs_of(cluster, name), [])
            if topic := topics.get(name):
                reader = Reader(cluster, partition, topic_ids.get(name))
                topic.partitions.append(save_partition(archive, reader, starts, topic))
        except Deleted:
            topics.pop(name, None)

    return topics


def save_partition(archive: tarfile.TarFile, reader: Reader, starts: dict[Key, int], topic: Topic) -> Log:
    key, copies = reader.partition.key, len(reader.partition.replicas)
    start = reader.position = starts.get(key, 0)
    segments = batches.Segments(start)

    for batch in reader.batches(is_compacted="compact" in topic.configs.get("cleanup.policy", "")):
        add_files(archive, f"{key}/", segments.add(batch))
    add_files(archive, f"{key}/", segments.finish(reader.position))

    return Log(copies, start, reader.position, segments.records, segments.size)


def configs_of(cluster: Cluster, topic: str) -> dict[str, str]:
    """Returns what users have set on a topic. Throttles name brokers of this cluster."""
    resources = [{"resource_type": TOPIC_RESOURCE, "resource_name": topic, "configuration_keys": None}]
    result = cluster.entry.ask("DescribeConfigs", resources=resources, tolerate={"UNKNOWN_TOPIC_OR_PARTITION"}).results[0]
    if result.error_code:
        raise Deleted

    return {c.name: c.value for c in result.configs if c.config_source == SET_ON_TOPIC and not c.name.endswith("throttled.replicas")}


def add_files(archive: tarfile.TarFile, folder: str, files: Iterable[tuple[str, bytes]]) -> None:
    for name, data in files:
        member = tarfile.TarInfo(folder + name)
        member.size, member.mtime = len(data), int(time.time())
        archive.addfile(member, io.BytesIO(data))
