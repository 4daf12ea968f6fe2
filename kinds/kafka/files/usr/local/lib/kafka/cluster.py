"""What the cluster looks like from one of its brokers."""

import base64
import time
from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any
from uuid import UUID

import node
from kafka.record import MemoryRecordsBuilder
from layout import OWN_TOPIC, Key, Partition, Racks
from wire import Broker

EARLIEST = -2
LATEST = -1


@dataclass(frozen=True)
class Member:
    id: int
    address: str
    rack: str | None
    is_up: bool


class Cluster:
    def __init__(self, entry: Broker | None = None):
        """The entry is the broker that is asked, and that passes changes on to the controller. Default: the node's own."""
        self.entry = entry or Broker(node.this().address)
        self.connections = {self.entry.address: self.entry}
        # These are from the last call of partitions.
        self.addresses: dict[int, str] = {}
        self.topic_ids: dict[str, UUID] = {}

    def broker(self, id: int | None) -> Broker:
        if id is None or id not in self.addresses:
            raise node.Failure("the broker that has a partition is down")

        address = self.addresses[id]
        return self.connections.setdefault(address, Broker(address, self.entry.seconds))

    def members(self) -> list[Member]:
        response = self.entry.ask("DescribeCluster", include_fenced_brokers=True)
        return [Member(b.broker_id, b.host, b.rack, not b.is_fenced) for b in response.brokers]

    def racks(self) -> Racks:
        """Returns the brokers that are up and will stay."""
        wanted = node.this().wanted
        return {m.id: m.rack for m in self.members() if m.is_up and m.address in wanted}

    def quorum(self) -> Any:
        """Asks the active controller about its log."""
        asked = [{"topic_name": "__cluster_metadata", "partitions": [{"partition_index": 0}]}]
        return self.entry.ask("DescribeQuorum", topics=asked).topics[0].partitions[0]

    def voters(self) -> dict[int, str]:
        """Returns the ids of the voters, and those of their disks."""
        return {v.replica_id: spell(v.replica_directory_id) for v in self.quorum().current_voters}

    def await_controller(self) -> None:
        """Waits until the broker's metadata has all changes that the controller has made so far."""
        committed: int = self.quorum().high_watermark

        def has_arrived() -> bool:
            applied: int = self.api_versions().finalized_features_epoch  # the offset of the broker's metadata
            return applied >= committed - 1

        node.await_true(30, has_arrived, "the broker does not follow the controller")

    def api_versions(self) -> Any:
        return self.entry.ask("ApiVersions", client_software_name="pleiad", client_software_version="1")

    def partitions(self) -> list[Partition]:
        response = self.entry.send("Metadata", topics=None, allow_auto_topic_creation=False)
        self.addresses = {b.node_id: b.host for b in response.brokers}
        self.topic_ids = {t.name: t.topic_id for t in response.topics}

        found = [
            Partition(
                Key(t.name, p.partition_index), p.replica_nodes, p.isr_nodes, p.leader_id if p.leader_id >= 0 else None, p.leader_epoch
            )
            for t in response.topics
            for p in t.partitions
        ]
        return sorted(found, key=lambda p: p.key)

    def partitions_with_moves(self) -> list[Partition]:
        response = self.entry.ask("ListPartitionReassignments", topics=None)
        moves = {Key(t.name, p.partition_index): p for t in response.topics for p in t.partitions}

        # A broker that has not heard of the end of a move would list both the old and the new copies.
        self.await_controller()
        partitions = self.partitions()

        for partition in partitions:
            if move := moves.get(partition.key):
                partition.is_moving = True
                partition.adding = move.adding_replicas
                partition.replicas = [broker for broker in move.replicas if broker not in move.removing_replicas]

        return partitions

    def note_sizes(self, partitions: list[Partition]) -> None:
        sizes = {leader: sizes_on(self.broker(leader)) for leader in by_leader(partitions)}

        for partition in partitions:
            if partition.leader is not None:
                partition.size = sizes[partition.leader].get(partition.key, 0)

    def offsets(self, partitions: Iterable[Partition], timestamp: int) -> dict[Key, int]:
        """Returns the EARLIEST or LATEST offsets of the partitions that have a leader."""
        found: dict[Key, int] = {}

        for leader, led in by_leader(partitions).items():
            topics = nest({p.key: {"timestamp": timestamp} for p in led})
            response = self.broker(leader).ask("ListOffsets", replica_id=-1, topics=topics, tolerate={"UNKNOWN_TOPIC_OR_PARTITION"})
            found |= {Key(t.name, p.partition_index): p.offset for t in response.topics for p in t.partitions if not p.error_code}

        return found

    def write_own(self, value: str) -> None:
        """Appends a record to Pleiad's own topic, and waits for its copies."""
        records = MemoryRecordsBuilder(magic=2, compression_type=0, batch_size=1 << 16)
        records.append(int(time.time() * 1000), None, value.encode())
        records.close()

        leader = next((p.leader for p in self.partitions() if p.key.topic == OWN_TOPIC), None)
        data = [{"name": OWN_TOPIC, "partition_data": [{"index": 0, "records": bytes(records.buffer())}]}]
        self.broker(leader).ask("Produce", transactional_id=None, acks=-1, timeout_ms=4000, topic_data=data)

    def configure_broker(self, id: int, values: dict[str, str | None]) -> None:
        """Stores settings in the cluster's metadata. None deletes one."""
        configs = [{"name": name, "config_operation": int(value is None), "value": value} for name, value in values.items()]
        self.entry.ask("IncrementalAlterConfigs", resources=[{"resource_type": 4, "resource_name": str(id), "configs": configs}])


def sizes_on(broker: Broker) -> dict[Key, int]:
    response = broker.ask("DescribeLogDirs", topics=None)
    return {Key(t.name, p.partition_index): p.partition_size for result in response.results for t in result.topics for p in t.partitions}


def committed_on(broker: Broker) -> dict[str, dict[Key, Any]]:
    """Returns the positions of the consumer groups that a broker coordinates."""
    groups = {}

    for group in broker.ask("ListGroups").groups:
        if group.group_type.lower() != "share":
            response = broker.ask("OffsetFetch", group_id=group.group_id, topics=None)
            groups[group.group_id] = {Key(t.name, p.partition_index): p for t in response.topics for p in t.partitions}

    return groups


def by_leader(partitions: Iterable[Partition]) -> dict[int, list[Partition]]:
    result = defaultdict(list)

    for partition in partitions:
        if partition.leader is not None:
            result[partition.leader].append(partition)

    return result


def nest(fields: dict[Key, dict[str, Any]]) -> list[dict[str, Any]]:
    """Groups the fields of partitions by topic, as most requests do."""
    topics = defaultdict(list)

    for key, values in fields.items():
        topics[key.topic].append({"partition_index": key.number, **values})

    return [{"name": name, "partitions": partitions} for name, partitions in topics.items()]


def spell(id: UUID) -> str:
    """Returns an id as Kafka's files and tools write it."""
    return base64.urlsafe_b64encode(id.bytes).decode().rstrip("=")
