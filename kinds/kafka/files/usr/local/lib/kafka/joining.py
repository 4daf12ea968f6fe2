"""How a node becomes a broker. Its id is on its data disk, so a successor with that disk is the same broker."""

import itertools
import sys
import uuid
from contextlib import suppress
from functools import partial
from pathlib import Path

import layout
import leaving
import moving
import node
import peers
import server
import upkeep
from cluster import Cluster, spell
from layout import FIRST_WORKER
from node import DATA
from wire import Broker

# It exists until a new broker has its share of the partitions.
NEWCOMER = Path("/data/newcomer")


def found() -> None:
    """Runs on all first servers at once. Some or all may have the disks of a deleted cluster."""
    if not DATA.exists():
        node.retry(3600, choose_first_id)

    take_part()


def choose_first_id() -> None:
    this = node.this()
    answers = {address: peers.ask(address) for address in this.servers}
    cluster = next((a.cluster for a in answers.values() if a.cluster), None)

    # The servers without an id take turns, and so each sees those of all the others.
    if this.address != next(address for address, a in answers.items() if a.id is None):
        raise node.Failure("another server has not formatted its disk yet")

    taken = {a.id for a in answers.values()}
    id = next(id for id in itertools.count(1) if id not in taken)

    if cluster is None:
        refuse_second_founding(this.workers)
    elif lost := lost_server(answers):
        id = lost

    server.format_disk(id, cluster or spell(uuid.uuid4()), is_founder=cluster is None)


def refuse_second_founding(workers: list[str]) -> None:
    """Only the servers' disks say which topics exist. Without them, a new cluster would look sound, and be empty."""
    for address in workers:
        with suppress(OSError):
            if peers.ask(address).cluster:
                sys.exit("the workers have data, but no server has its disk; run 'pleiad cluster recover NAME --backup BACKUP'")


def lost_server(answers: dict[str, peers.Answer]) -> int | None:
    """Returns the id of a server whose disk has not come back with the others."""
    formatted = next(address for address, a in answers.items() if a.id is not None)
    registered = {m.id for m in Cluster(Broker(formatted)).members() if m.id < FIRST_WORKER}
    return min(registered - {a.id for a in answers.values()}, default=None)


def join(leader: str) -> None:
    if not DATA.exists():
        node.retry(120, lambda: choose_id(leader))

    take_part()


def choose_id(leader: str) -> None:
    """Takes the place of a broker whose disk is lost, or else a new id."""
    this = node.this()
    cluster = Cluster(Broker(leader))
    cluster.await_controller()

    members = [m for m in cluster.members() if (m.id < FIRST_WORKER) == this.is_server]
    lost = [m for m in members if m.address == this.address or m.address not in this.known]
    if any(m.is_up for m in lost):
        raise node.Failure("a broker that belongs to no node is still up")

    if lost:
        id = min(m.id for m in lost)
    else:
        # A partition whose only copy is lost still names its broker.
        taken = {m.id for m in members} | {broker for p in cluster.partitions() for broker in p.replicas}
        id = next(id for id in itertools.count(1 if this.is_server else FIRST_WORKER) if id not in taken)
        NEWCOMER.touch()

    server.format_disk(id, str(peers.ask(leader).cluster), is_founder=False)


def take_part() -> None:
    server.start()
    cluster = Cluster()
    own = node.identity()

    if node.this().is_server:
        node.retry(300, lambda: take_vote(cluster, own))
    node.retry(120, lambda: cluster.configure_broker(own.id, {leaving.CORDON: None}))  # an earlier broker may have had the id
    upkeep.reload()

    if NEWCOMER.exists():
        moving.add_copies(only_internal=True)
        moving.rearrange(cluster, partial(layout.take_share, own.id))
        moving.elect_preferred(cluster)
        NEWCOMER.unlink()


def take_vote(cluster: Cluster, own: node.Identity) -> None:
    directory = cluster.voters().get(own.id)
    if directory == own.directory:
        return

    leaving.remove_voter(cluster, own.id)  # the one with the lost disk
    node.run("kafka-metadata-quorum.sh", *server.connection("voter.properties"), "add-controller")


def complete(roster: str) -> None:
    cluster = Cluster()
    addresses = {line.split()[1] for line in roster.splitlines()}

    if down := addresses - {m.address for m in cluster.members() if m.is_up}:
        raise node.Failure(f"the broker on {min(down)} is not up")

    create_own_topic(cluster, layout.copies_for(len(addresses)))
    moving.add_copies(only_internal=True)
    finish_upgrade(cluster)
    server.follow_size(cluster)


def create_own_topic(cluster: Cluster, copies: int) -> None:
    """Health checks and restore tests write to it."""
    configs = [{"name": "retention.ms", "value": "86400000"}, {"name": "segment.ms", "value": "86400000"}]
    topic = {"name": layout.OWN_TOPIC, "num_partitions": 1, "replication_factor": copies, "configs": configs}
    cluster.entry.ask("CreateTopics", topics=[topic], tolerate={"TOPIC_ALREADY_EXISTS"})


def finish_upgrade(cluster: Cluster) -> None:
    """Turns on the features of this release. The controller refuses that while any node has an earlier one, which is no failure."""
    versions = cluster.api_versions()
    supported = next(f.max_version for f in versions.supported_features if f.name == "metadata.version")
    active = next(f.max_version_level for f in versions.finalized_features if f.name == "metadata.version")

    if active >= supported:
        return

    try:
        node.run("kafka-features.sh", *server.connection(), "upgrade", f"--release-version={server.release()}")
    except node.Failure as error:
        if "only supports" not in str(error):
            raise
