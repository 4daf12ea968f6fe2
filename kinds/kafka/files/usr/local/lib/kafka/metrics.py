"""Prints a broker's metrics. Each partition is reported by its leader, and each consumer group by its coordinator."""

import json
from collections import Counter

import node
from cluster import LATEST, Cluster, committed_on, sizes_on
from wire import Broker


def report() -> None:
    cluster = Cluster(Broker(node.this().address, seconds=5))
    own = node.identity().id

    partitions = cluster.partitions()
    led = [p for p in partitions if p.leader == own]
    groups = committed_on(cluster.entry)

    consumed = {key for positions in groups.values() for key in positions}
    ends = cluster.offsets((p for p in partitions if p.leader == own or p.key in consumed), LATEST)

    values = Counter(
        brokers_up=len(cluster.addresses),
        partitions_led=len(led),
        partitions_under_replicated=sum(len(p.in_sync) < len(p.replicas) for p in led),
        partitions_offline=sum(p.leader is None for p in partitions),
    )

    for key, size in sizes_on(cluster.entry).items():
        values[f'log_bytes{{topic="{key.topic}"}}'] += size
    for p in led:
        values[f'end_offset{{topic="{p.key.topic}",partition="{p.key.number}"}}'] = ends.get(p.key, 0)

    for group, positions in groups.items():
        for key in positions.keys() & ends.keys():
            lag = max(0, ends[key] - positions[key].committed_offset)
            values[f'consumer_lag{{group={label(group)},topic="{key.topic}"}}'] += lag

    for name in sorted(values):
        print(f"kafka_{name} {values[name]}")


def label(text: str) -> str:
    """Quotes a group's name, which can have any character. Prometheus knows only a few of JSON's escapes."""
    return json.dumps("".join(c if c.isprintable() else "?" for c in text), ensure_ascii=False)
