"""Where the copies of partitions are, and where they should move. This module decides, and does nothing."""

from collections import Counter
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from typing import NamedTuple

# Servers have the ids below this one.
FIRST_WORKER = 1001

OWN_TOPIC = "__pleiad"
OFFSETS_TOPIC = "__consumer_offsets"
INTERNAL_TOPICS = (OWN_TOPIC, OFFSETS_TOPIC, "__transaction_state", "__share_group_state")


class Key(NamedTuple):
    topic: str
    number: int

    def __str__(self) -> str:
        return f"{self.topic}-{self.number}"


@dataclass
class Partition:
    key: Key
    # The brokers that have a copy once a running move has ended. The first is the preferred leader.
    replicas: list[int]
    in_sync: list[int]
    leader: int | None
    epoch: int = 0
    size: int = 0
    is_moving: bool = False
    adding: list[int] = field(default_factory=list)

    @property
    def is_internal(self) -> bool:
        return self.key.topic in INTERNAL_TOPICS

    @property
    def can_move(self) -> bool:
        return self.leader is not None and not self.is_moving


# Racks has the rack of each broker that may get copies.
Racks = dict[int, str | None]
Move = tuple[Partition, list[int]]


def copies_for(nodes: int) -> int:
    return min(nodes, 3)


class Placer:
    """Chooses brokers for new copies: first by rack, and then by how much they have."""

    def __init__(self, racks: Racks, partitions: Iterable[Partition]):
        self.racks = racks
        self.load: Counter[int] = Counter()

        for partition in partitions:
            for broker in partition.replicas:
                self.count(broker, partition.size)

    def count(self, broker: int, size: int) -> None:
        self.load[broker] += size + (1 << 20)  # empty partitions must spread too

    def extend(self, replicas: list[int], copies: int, size: int) -> list[int]:
        """Adds brokers until there are so many copies, or no broker is left."""
        result = list(replicas)

        while len(result) < copies and (free := self.racks.keys() - result):
            taken = Counter(self.racks.get(broker) for broker in result)
            _, _, chosen = min((taken[self.racks[broker]], self.load[broker], broker) for broker in free)

            self.count(chosen, size)
            result.append(chosen)

        return result


def evacuate(leaving: int, racks: Racks, partitions: list[Partition]) -> Iterator[Move]:
    """Replaces a broker in all partitions. One that all other brokers have already gets fewer copies."""
    placer = Placer({broker: rack for broker, rack in racks.items() if broker != leaving}, partitions)

    for partition in sorted(partitions, key=lambda p: -p.size):
        if not partition.can_move or leaving not in partition.replicas:
            continue

        others = [broker for broker in partition.replicas if broker != leaving]
        if replicas := placer.extend(others, len(partition.replicas), partition.size):
            yield partition, replicas


def add_copies(copies: int, racks: Racks, partitions: list[Partition], only_internal: bool) -> Iterator[Move]:
    placer = Placer(racks, partitions)

    for partition in partitions:
        if partition.can_move and (partition.is_internal or not only_internal):
            replicas = placer.extend(partition.replicas, copies, partition.size)
            if replicas != partition.replicas:
                yield partition, replicas


def take_share(new: int, racks: Racks, partitions: list[Partition]) -> Iterator[Move]:
    """Gives a new broker its share of each topic. No other copy moves, and no partition ends up in fewer racks."""
    overall = Counter(broker for p in partitions for broker in p.replicas)
    by_topic = Counter((p.key.topic, broker) for p in partitions for broker in p.replicas)

    def spread(replicas: list[int]) -> int:
        return len({racks.get(broker) for broker in replicas})

    def crowding(partition: Partition) -> int:
        return max(by_topic[partition.key.topic, broker] for broker in partition.replicas)

    for partition in sorted(partitions, key=crowding, reverse=True):
        if not partition.can_move or new in partition.replicas:
            continue
        topic = partition.key.topic

        offers = []
        for donor in partition.replicas:
            replicas = [new if broker == donor else broker for broker in partition.replicas]
            gain = spread(replicas) - spread(partition.replicas)
            offers.append((gain, by_topic[topic, donor] - by_topic[topic, new], overall[donor] - overall[new], donor, replicas))

        # A difference of one would only change sides.
        gain, in_topic, in_all, donor, replicas = max(offers)
        if gain < 0 or (in_topic, in_all) <= (1, 1):
            continue

        for broker, change in ((donor, -1), (new, 1)):
            overall[broker] += change
            by_topic[topic, broker] += change
        yield partition, replicas


def first_batch(moves: Iterable[Move]) -> list[Move]:
    """Limits what moves at once, so that clients keep most of the network, and an interruption wastes little."""
    batch: list[Move] = []
    size = 0

    for partition, replicas in moves:
        batch.append((partition, replicas))
        size += partition.size
        if size >= 1 << 30 or len(batch) == 100:
            break

    return batch
