"""Prints the numbers of the node's daemons in the format of Prometheus."""

import re
from contextlib import suppress

import node
import slots
import yarn

from web import Web

# Each daemon's port, and its beans.
DATANODE = (9865, ["service=DataNode,name=FSDatasetState", "service=DataNode,name=DataNodeActivity-*"])
JOURNALNODE = (8481, ["service=JournalNode,name=Journal-hadoop"])
NAMENODE = (9871, ["service=NameNode,name=FSNamesystem", "service=NameNode,name=NameNodeActivity", "service=NameNode,name=JvmMetrics"])
RESOURCEMANAGER = (yarn.PORT, ["service=ResourceManager,name=ClusterMetrics", "service=ResourceManager,name=QueueMetrics,q0=root"])


def report() -> None:
    this = node.this()
    daemons = {
        "datanode": DATANODE if this.role != "compute" else None,
        "journalnode": JOURNALNODE if this.role == "server" else None,
        "namenode": NAMENODE if node.slot() in slots.NAMENODES else None,
        "resourcemanager": RESOURCEMANAGER if this.all_compute and yarn.holds_address() else None,
    }

    for daemon, source in daemons.items():
        if source:
            values = read(Web(this.address, source[0], seconds=3), source[1])
            print(f"hadoop_{daemon}_up {int(bool(values))}")
            print("".join(f"hadoop_{daemon}_{name} {value}\n" for name, value in sorted(values.items())), end="")


def read(web: Web, beans: list[str]) -> dict[str, float]:
    values: dict[str, float] = {}

    with suppress(node.Failure):
        for bean in beans:
            values |= {snake(name): v for name, v in web.bean(bean).items() if isinstance(v, int | float) and not isinstance(v, bool)}

    return values


def snake(name: str) -> str:
    return re.sub(r"\W", "_", re.sub(r"(?<=[a-z0-9])(?=[A-Z])", "_", name)).lower()
