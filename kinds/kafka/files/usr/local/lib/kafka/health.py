"""What Pleiad learns about a broker and its cluster."""

import time
from collections.abc import Iterator
from typing import NoReturn

import accounts
import layout
import leaving
import node
from cluster import Cluster, sizes_on
from layout import Partition
from node import RUN
from wire import Broker

VALID_SECONDS = 12

# An election takes a few seconds.
QUORUM_SECONDS = 10

CHECK = "see which nodes are down with 'pleiad cluster check'"


class Watch:
    """Writes the file that scripts/state.sh reads."""

    def __init__(self) -> None:
        self.cluster = Cluster(Broker(node.this().address, seconds=4))
        self.last_quorum = -float(QUORUM_SECONDS)

    def update(self) -> None:
        try:
            partitions = self.cluster.partitions()
        except node.Failure:
            (RUN / "state").unlink(missing_ok=True)
            raise
        (RUN / "answered").touch()

        try:
            self.cluster.quorum()
            state = self.state_of(partitions)
            self.last_quorum = time.monotonic()
        except node.Failure:
            if time.monotonic() < self.last_quorum + QUORUM_SECONDS:
                raise
            state = "no-quorum"

        node.publish("state", f"{int(time.time()) + VALID_SECONDS} {state}\n")

    def state_of(self, partitions: list[Partition]) -> str:
        """Returns a symptom followed by the progress, or a state followed by the brokers that are up."""
        own = node.identity().id
        is_behind = lags(own, partitions) and lags(own, self.cluster.partitions_with_moves())

        if is_behind and not (RUN / "caught-up").exists():
            return f"catching-up {sum(sizes_on(self.cluster.entry).values())}"

        (RUN / "caught-up").touch()
        return " ".join(["behind" if is_behind else "serving", *self.cluster.addresses.values()])


def watch() -> NoReturn:
    node.forever(2, Watch().update)


def lags(broker: int, partitions: list[Partition]) -> bool:
    """Ignores the partitions that have no leader to copy from, and those that are moving to the broker."""
    return any(p.leader is not None and broker in p.replicas and broker not in p.in_sync + p.adding for p in partitions)


def review() -> None:
    cluster = Cluster(Broker(node.this().address, seconds=5))

    try:
        partitions = cluster.partitions_with_moves()
        write_problem = next(write_problems(cluster, partitions), None)
    except node.Failure:
        print(f"WritesPossible: the cluster does not take a test write; {CHECK}")
        return

    if write_problem:
        print(f"WritesPossible: {write_problem}")
    for problem in copy_problems(cluster, partitions):
        print(f"DataReplicated: {problem}")


def write_problems(cluster: Cluster, partitions: list[Partition]) -> Iterator[str]:
    rules = accounts.rules(cluster.entry)

    if accounts.CLOSED & rules:
        yield "a restore has not finished; wait for it, or restore again with --skip-last-backup"
    if accounts.FULL & rules:
        yield "a node's data disk is full; delete topics, or run 'pleiad cluster update NAME --data-disk-size GB'"

    for p in partitions:
        if p.leader is None:
            yield f"no copy of partition {p.key} is up; {CHECK}, or delete the topic if its nodes are gone for good"
        elif len(p.in_sync) < min(2, len(p.replicas)):
            yield f"only one copy of partition {p.key} is up to date; {CHECK}"

    if layout.OWN_TOPIC in cluster.topic_ids:
        cluster.write_own("health")


def copy_problems(cluster: Cluster, partitions: list[Partition]) -> Iterator[str]:
    """Users see only the first, so causes come before their effects."""
    for member in leaving.lost_members(cluster):
        yield f"broker {member.id} is down and belongs to no node; if no node is being replaced, run the action remove-lost-members"

    copies = layout.copies_for(len(node.this().wanted))
    if thin := sorted({p.key.topic for p in partitions if len(p.replicas) < copies}):
        others = f" and {len(thin) - 1} more" if thin[1:] else ""
        yield f"the loss of a node can cost records of topic {thin[0]}{others}, with fewer than {copies} copies; run the action add-copies"

    if stale := next((p for p in partitions if set(p.replicas) - set(p.in_sync) - set(p.adding)), None):
        yield f"a copy of partition {stale.key} is not up to date; {CHECK}"
