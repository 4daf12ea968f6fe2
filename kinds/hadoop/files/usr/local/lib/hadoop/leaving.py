"""Takes nodes out of HDFS and YARN. A mark in HDFS tells both NameNodes, whose keepers pass it on; see upkeep.py."""

import math
from collections.abc import Callable

import node
import slots
import yarn
from hdfs import LEAVING, Hdfs
from namenode import NameNode
from node import require

# How full the disks that stay can get.
FULLEST = 0.8

LARGER = "keep the nodes, delete files, or enlarge the disks with 'pleiad cluster update NAME --data-disk-size GB'"


def with_active(seconds: float, work: Callable[[NameNode], None]) -> None:
    node.retry(seconds, lambda: work(NameNode.active()))


def exclude(address: str) -> None:
    with_active(100, lambda active: Hdfs(active.web).put(f"{LEAVING}/{address}", "MKDIRS"))


def admit(address: str) -> None:
    with_active(100, lambda active: Hdfs(active.web).delete(f"{LEAVING}/{address}"))


def fewest() -> None:
    staying = [d for d in NameNode.active().datanodes() if d.takes_blocks]
    if capacity := sum(d.room for d in staying):
        needed = len(staying) * sum(d.used for d in staying) / (capacity * FULLEST)
        print(f"{math.ceil(needed)} fewer disks would be over {FULLEST:.0%} full; {LARGER}")


def shed() -> None:
    own = node.this().address

    def has_room(active: NameNode) -> None:
        datanodes = active.datanodes()
        others = [d for d in datanodes if d.takes_blocks and d.address != own]
        used = sum(d.used for d in datanodes if d.takes_blocks)

        require(len(others) >= len(slots.SLOTS), "fewer than three other nodes are up; see 'pleiad cluster check'")
        require(used <= FULLEST * sum(d.room for d in others), f"the other disks would be over {FULLEST:.0%} full; {LARGER}")

    def is_empty(active: NameNode) -> None:
        duties = [d.duty for d in active.datanodes() if d.address == own]
        require(duties == ["Decommissioned"], "the others do not have all blocks of the node yet")

    with_active(60, has_room)
    exclude(own)
    with_active(86000, is_empty)


def forget(address: str) -> None:
    """Waits until the NameNodes have given up on a DataNode. Without the mark, they would count its copies again until then."""

    def is_gone(active: NameNode) -> None:
        for namenode, _ in NameNode.each():
            require(address not in [d.address for d in namenode.datanodes()], f"a NameNode still waits for {address}")
        require(active.thin_blocks() <= 0, "some blocks still need another copy")

    exclude(address)
    with_active(86000, is_gone)
    admit(address)


def drain(address: str, force: str) -> None:
    """Pleiad repeats this until the node's jobs have ended."""
    exclude(address)
    if force != "true":
        node.retry(15, lambda: require(yarn.state_of(address) not in ("RUNNING", "DECOMMISSIONING"), "the node still runs jobs"))
