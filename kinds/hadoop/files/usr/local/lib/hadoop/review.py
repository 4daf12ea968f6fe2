"""Finds the problems of the whole cluster, and has the actions that mend them."""

import json
import time
from collections.abc import Iterator

import node
import slots
from datanodes import COPIES
from hdfs import SYSTEM, Hdfs
from namenode import NameNode
from node import Failure

CHECK = "see which nodes are down with 'pleiad cluster check'"
ROOM = "delete files with -skipTrash, or run 'pleiad cluster update NAME --data-disk-size GB'"


def review() -> None:
    try:
        active = NameNode.active(seconds=6)
    except Failure:
        print(f"WritesPossible: no NameNode is active; {CHECK}")
        return

    if problem := write_problem(active):
        print(f"WritesPossible: {problem}")
    for problem in copy_problems(active):
        print(f"DataReplicated: {problem}")
    for problem in other_problems(active):
        print(problem)


def write_problem(active: NameNode) -> str:
    hdfs = Hdfs(active.web)

    if active.in_safe_mode():
        return f"the NameNode is in safe mode until the nodes report their blocks; {CHECK}, or run the action leave-safe-mode"
    if not hdfs.is_set_up():
        return f"HDFS does not have its folders yet; {CHECK}"
    if hdfs.refuses_users():
        return "a restore has not finished; wait for it, or restore again with --skip-last-backup"

    try:
        with hdfs.transferring():
            hdfs.create(f"{SYSTEM}/health", 1, [b"\n"])
    except Failure:
        is_up = sum(d.takes_blocks for d in active.datanodes()) >= COPIES
        return f"HDFS does not take a test write, maybe because its disks are full; {ROOM}" if is_up else f"a test write fails; {CHECK}"
    return ""


def copy_problems(active: NameNode) -> Iterator[str]:
    """Users see only the first, so the worst comes first."""
    if active.counts()["MissingBlocks"]:
        yield f"some blocks have no copy left; {CHECK}, or find their files with 'hdfs-admin fsck /' on a server and delete them"
    if active.thin_blocks() > 0:
        yield f"some blocks need another copy; if that lasts, {CHECK}, and whether disks are full"

    datanodes = active.datanodes()
    racks = node.run("hadoop-rack", *[d.address for d in datanodes]).split()
    if any(d.rack != rack for d, rack in zip(datanodes, racks, strict=True) if d.takes_blocks):
        yield "the NameNode remembers the zone of an earlier node with the same address; run 'pleiad node restart' for both NameNodes"


def other_problems(active: NameNode) -> Iterator[str]:
    counts, period = active.counts(), int(node.this().parameters["dfs.namenode.checkpoint.period"])
    started = int(active.info("NNStartedTimeInMillis"))

    if time.time() - max(counts["LastCheckpointTime"], started) / 1000 > 3 * period + 600:
        yield "the standby NameNode writes no checkpoints, so the journal keeps growing; read its log with 'pleiad node logs'"
    if any("re-sync" in journal["stream"] for journal in json.loads(active.info("NameJournalStatus"))):
        yield f"DataReplicated: one copy of the journal is not up to date; {CHECK}"


def failover() -> None:
    own, other = sorted(slots.NAMENODES, key=lambda slot: slot != node.slot())
    node.require(not NameNode.of(own).in_safe_mode(), "this NameNode is still in safe mode; try again later")

    node.run("hdfs-admin", "haadmin", "-failover", slots.name_of(other), slots.name_of(own))


def leave_safe_mode() -> None:
    for namenode, _ in NameNode.each():
        if namenode.in_safe_mode():
            node.run("hdfs-admin", "dfsadmin", "-fs", f"hdfs://{namenode.web.address}:8020", "-safemode", "forceExit")
