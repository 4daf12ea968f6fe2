"""How a broker leaves for good."""

import math
from collections.abc import Iterator
from functools import partial

import layout
import moving
import node
import server
from cluster import Cluster, Member
from layout import FIRST_WORKER, Move, Partition, Racks

# With it, Kafka puts no new partitions on a broker.
CORDON = "cordoned.log.dirs"

# Uneven partitions, and the next records, need the rest of the disks.
MOST_USED = 0.7


def needs(cluster: Cluster) -> list[tuple[int, str]]:
    """Returns the numbers of nodes that the data needs, each with its cause and advice."""
    partitions = [p for p in cluster.partitions_with_moves() if not p.is_internal]
    if not partitions:
        return []

    widest = max(partitions, key=lambda p: len(p.replicas))
    copies = len(widest.replicas)

    cluster.note_sizes(partitions)
    disks = math.ceil(sum(p.size * len(p.replicas) for p in partitions) / (node.this().disk_mb * MOST_USED * 2**20))

    return [
        (copies, f"topic {widest.key.topic} has {copies} copies; keep the nodes, or create a smaller cluster from a backup"),
        (disks, "fewer disks would be over 70% full; keep the nodes, or run 'pleiad cluster update NAME --data-disk-size GB'"),
    ]


def fewest() -> None:
    for nodes, reason in needs(Cluster()):
        print(nodes, reason)


def shed() -> None:
    cluster = Cluster()
    own = node.identity().id

    def plan(racks: Racks, partitions: list[Partition]) -> Iterator[Move]:
        """Checks before each batch. With a broker down, a topic could end up with fewer copies."""
        for nodes, reason in needs(cluster):
            if nodes > len(racks.keys() - {own}):
                raise node.Failure(f"the other nodes cannot hold the data: {reason}")

        cluster.configure_broker(own, {CORDON: "*"})
        return layout.evacuate(own, racks, partitions)

    moving.rearrange(cluster, plan)

    if left := [p.key for p in cluster.partitions_with_moves() if own in p.replicas]:
        raise node.Failure(f"partition {left[0]} cannot move while it has no leader; start the nodes that are down")


def member_at(cluster: Cluster, address: str) -> Member | None:
    cluster.await_controller()
    return next((m for m in cluster.members() if m.address == address), None)


def demote(address: str) -> None:
    cluster = Cluster()

    if member := node.retry(120, lambda: member_at(cluster, address)):
        node.retry(120, lambda: remove_voter(cluster, member.id))


def remove_voter(cluster: Cluster, id: int) -> None:
    if directory := cluster.voters().get(id):
        voter = [f"--controller-id={id}", f"--controller-directory-id={directory}"]
        node.run("kafka-metadata-quorum.sh", *server.connection(), "remove-controller", *voter)


def forget(address: str) -> None:
    cluster = Cluster()

    def is_down() -> bool:
        member = member_at(cluster, address)
        return member is None or not member.is_up

    node.await_true(120, is_down, f"the broker on {address} is not down yet")
    if member := member_at(cluster, address):
        remove(cluster, member)

    server.follow_size(cluster)


def remove(cluster: Cluster, member: Member) -> None:
    """Has the others copy whatever the broker has not given them. A broker that stays registered would block upgrades."""
    remove_voter(cluster, member.id)
    moving.rearrange(cluster, partial(layout.evacuate, member.id))

    if member.id < FIRST_WORKER and server.release() != "4.3":
        unregister_controller(member.id)

    node.run("kafka-cluster.sh", "unregister", *server.connection(), f"--id={member.id}")
    cluster.await_controller()


def unregister_controller(id: int) -> None:
    """An earlier attempt may have done it. Kafka cannot do it before the features of 4.4 are on."""
    try:
        node.run("kafka-cluster.sh", "unregister-controller", *server.connection(), f"--id={id}")
    except node.Failure as error:
        if not any(reason in str(error) for reason in ("not currently registered", "does not support")):
            raise


def lost_members(cluster: Cluster) -> list[Member]:
    known = node.this().known
    return [m for m in cluster.members() if not m.is_up and m.address not in known]


def remove_lost() -> None:
    cluster = Cluster()

    if len(cluster.racks()) != len(node.this().wanted):
        raise node.Failure("a node is down or joins; wait until all nodes are Ready")

    for member in lost_members(cluster):
        remove(cluster, member)
