"""Takes nodes out of HDFS and YARN. A mark in HDFS tells both NameNodes, whose keepers pass it on; see keeper.py."""

from collections.abc import Callable

import datanodes
import node
import yarn
from hdfs import LEAVING, Hdfs
from namenode import NameNode
from node import require


def with_active(seconds: float, work: Callable[[NameNode], None]) -> None:
    node.retry(seconds, lambda: work(NameNode.active()))


def exclude(address: str) -> None:
    with_active(100, lambda active: Hdfs(active.web).put(f"{LEAVING}/{address}", "MKDIRS"))


def admit(address: str) -> None:
    """Looks first, because a NameNode in safe mode refuses each deletion."""

    def unmark(active: NameNode) -> None:
        hdfs = Hdfs(active.web)
        if hdfs.status(f"{LEAVING}/{address}"):
            hdfs.delete(f"{LEAVING}/{address}")

    with_active(100, unmark)


def fewest() -> None:
    if needed := datanodes.fewest(NameNode.active().datanodes()):
        print(f"{needed} fewer disks would be over {datanodes.FULLEST:.0%} full; {datanodes.LARGER}")


def shed() -> None:
    own = node.this().address

    def has_room(active: NameNode) -> None:
        problem = datanodes.removal_problem(active.datanodes(), own)
        require(not problem, problem)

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
