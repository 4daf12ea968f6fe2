"""Moves copies of partitions between brokers. Each round starts from what Kafka reports, so a command can be interrupted anywhere."""

import time
from collections.abc import Callable, Iterable

import layout
import node
from cluster import Cluster, nest
from layout import Move, Partition, Racks

Plan = Callable[[Racks, list[Partition]], Iterable[Move]]


def rearrange(cluster: Cluster, plan: Plan) -> None:
    """Ends when the plan has nothing left to move, and all moves have arrived."""
    while not node.retry(120, lambda: advance(cluster, plan)):
        time.sleep(1)


def advance(cluster: Cluster, plan: Plan) -> bool:
    partitions = cluster.partitions_with_moves()
    moving = [p for p in partitions if p.is_moving and p.leader is not None]

    # A copy on a broker that is down would never arrive.
    if stuck := [p for p in moving if not cluster.addresses.keys() >= set(p.adding)]:
        reassign(cluster, [(p, None) for p in stuck])
    if moving:
        return False

    cluster.note_sizes(partitions)
    batch = layout.first_batch(plan(cluster.racks(), partitions))
    if not batch:
        return True

    reassign(cluster, batch)
    return False


def reassign(cluster: Cluster, moves: Iterable[tuple[Partition, list[int] | None]]) -> None:
    """None cancels a move."""
    topics = nest({partition.key: {"replicas": replicas} for partition, replicas in moves})
    cluster.entry.ask("AlterPartitionReassignments", topics=topics, tolerate={"UNKNOWN_TOPIC_OR_PARTITION", "NO_REASSIGNMENT_IN_PROGRESS"})


def elect_preferred(cluster: Cluster) -> None:
    """Spreads the leaders now. Kafka does the same every five minutes, so it does not matter if a copy is not ready."""
    cluster.entry.send("ElectLeaders", election_type=0, topic_partitions=None)


def add_copies(only_internal: bool = False) -> None:
    copies = layout.copies_for(len(node.this().wanted))
    rearrange(Cluster(), lambda racks, partitions: layout.add_copies(copies, racks, partitions, only_internal))
