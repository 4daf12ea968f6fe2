"""Loads a backup, with the offsets that its records had.

A producer cannot choose offsets. So one broker creates the topics with a single, empty copy, and restarts with the backup's files in
their place. Kafka then copies them to the other brokers. That happens in rounds if the disk has no room for all at once.
"""

import itertools
import shutil
from collections import defaultdict
from collections.abc import Callable, Iterator
from functools import partial
from typing import Any

import accounts
import catalog
import layout
import moving
import node
import server
from catalog import Catalog, Log
from cluster import EARLIEST, LATEST, Cluster, nest, spell
from layout import Key
from staging import Stage

MOST_USED = 0.85


def unpack(backup: str) -> None:
    """Reads the whole backup once, so that one that is damaged or too large changes nothing."""
    this = node.this()
    nodes = len(this.wanted)
    logs = catalog.read_catalog(backup).logs().values()

    if len(node.retry(120, Cluster().racks)) != nodes:
        raise node.Failure("a node is down; restore the backup when all nodes are Ready")

    average = sum(log.size * min(log.copies, nodes) for log in logs) // nodes
    needed = max(average, *(log.size for log in logs)) / MOST_USED
    if needed > this.disk_mb << 20:
        raise node.Failure(f"the backup needs disks of {needed / 2**30:.1f} GB; run 'pleiad cluster update NAME --data-disk-size GB'")


def restore(backup: str) -> None:
    """If it is interrupted, the cluster stays closed to clients, and the next attempt begins again."""
    contents = catalog.read_catalog(backup)
    del contents.topics[layout.OWN_TOPIC]

    server.start()
    cluster = Cluster()
    accounts.create(cluster.entry, accounts.CLOSED)
    delete_topics(cluster)

    for logs in load(cluster, node.identity().id, Stage(node.DATA), backup, contents, server.restart):
        spread(cluster, logs)

    moving.elect_preferred(cluster)
    commit_positions(cluster, contents)

    accounts.delete(cluster.entry, accounts.CLOSED)
    cluster.await_controller()


def delete_topics(cluster: Cluster) -> None:
    """The positions of consumer groups go with them."""
    cluster.await_controller()

    for topic in sorted({p.key.topic for p in cluster.partitions() if not p.is_internal}):
        cluster.entry.ask("DeleteTopics", topic_names=[topic], timeout_ms=25_000, tolerate={"UNKNOWN_TOPIC_OR_PARTITION"})

    cluster.await_controller()
    node.await_true(600, lambda: not any(node.DATA.glob("*-delete")), "Kafka does not free the space of the deleted topics")


def load(cluster: Cluster, own: int, stage: Stage, backup: str, contents: Catalog, restart: Callable[[], None]) -> Iterator[dict[Key, Log]]:
    """Yields the partitions of each round, once this broker serves them."""
    logs = contents.logs()
    topic_ids = {name: create_topic(cluster, own, name, topic) for name, topic in contents.topics.items()}
    staged: dict[Key, Log] = {}

    def finish_round() -> dict[Key, Log]:
        cluster.await_controller()
        node.retry(300, lambda: offsets_of(cluster, staged, LATEST))  # the empty partitions exist

        stage.seal()
        restart()
        node.retry(300, lambda: confirm(cluster, staged))
        return staged

    stage.clear()
    try:
        for key, segments in itertools.groupby(catalog.segments_of(backup), lambda segment: segment[0]):
            if key not in logs:  # its topic was deleted during the backup
                continue

            if staged and logs[key].size > shutil.disk_usage(stage.data).free // 2:
                yield finish_round()
                staged = {}

            for _, name, content in segments:
                stage.add(key, topic_ids[key.topic], name, content)
            staged[key] = logs.pop(key)

        if logs:
            raise node.Failure(f"the backup does not have partition {min(logs)}")
        if staged:
            yield finish_round()
    finally:
        stage.clear()


def create_topic(cluster: Cluster, own: int, name: str, topic: catalog.Topic) -> str:
    request = {
        "name": name,
        "num_partitions": -1,
        "replication_factor": -1,
        "assignments": [{"partition_index": number, "broker_ids": [own]} for number in range(len(topic.partitions))],
        "configs": [{"name": key, "value": value} for key, value in topic.configs.items()],
    }
    return spell(cluster.entry.ask("CreateTopics", topics=[request]).topics[0].topic_id)


def offsets_of(cluster: Cluster, logs: dict[Key, Log], timestamp: int) -> dict[Key, int]:
    offsets = cluster.offsets((p for p in cluster.partitions() if p.key in logs), timestamp)
    if missing := logs.keys() - offsets.keys():
        raise node.Failure(f"partition {min(missing)} has no leader")

    return offsets


def confirm(cluster: Cluster, logs: dict[Key, Log]) -> None:
    """Kafka cuts a log where it finds it damaged, so the ends show that it has accepted all records."""
    for key, end in offsets_of(cluster, logs, LATEST).items():
        if end != logs[key].end:
            raise node.Failure(f"partition {key} ends at offset {end} instead of {logs[key].end}")

    # A file has whole batches, and a user may have deleted the first records of one.
    starts = offsets_of(cluster, logs, EARLIEST)
    if early := {key: {"offset": log.start} for key, log in logs.items() if starts[key] < log.start}:
        cluster.entry.ask("DeleteRecords", topics=nest(early), timeout_ms=25_000, tolerate={"POLICY_VIOLATION"})


def spread(cluster: Cluster, logs: dict[Key, Log]) -> None:
    """Gives the partitions of a round their copies. A smaller cluster than the original has one on each node."""
    nodes = len(node.this().wanted)
    node.await_true(300, lambda: len(cluster.racks()) == nodes, "a node is down")

    partitions = cluster.partitions()
    cluster.note_sizes(partitions)
    placer = layout.Placer(cluster.racks(), (p for p in partitions if p.size and p.key not in logs))
    targets = {}

    for turn, key in enumerate(sorted(logs, key=lambda key: -logs[key].size)):
        replicas = sorted(placer.extend([], logs[key].copies, logs[key].size))
        leader = turn % len(replicas)
        targets[key] = replicas[leader:] + replicas[:leader]

    moving.rearrange(cluster, lambda _, now: ((p, targets[p.key]) for p in now if p.replicas != targets.get(p.key, p.replicas)))


def commit_positions(cluster: Cluster, contents: Catalog) -> None:
    logs = contents.logs()
    groups: dict[str, dict[Key, dict[str, Any]]] = defaultdict(dict)

    for position in contents.positions:
        key = Key(position.topic, position.partition)
        if key in logs:
            groups[position.group][key] = {"committed_offset": min(position.offset, logs[key].end), "committed_metadata": position.metadata}

    # A group takes them once its members have timed out.
    for group, positions in groups.items():
        node.retry(1800, partial(commit, cluster, group, positions))


def commit(cluster: Cluster, group: str, positions: dict[Key, dict[str, Any]]) -> None:
    coordinator = cluster.entry.ask("FindCoordinator", key=group).node_id
    cluster.partitions()
    cluster.broker(coordinator).ask("OffsetCommit", group_id=group, topics=nest(positions))
