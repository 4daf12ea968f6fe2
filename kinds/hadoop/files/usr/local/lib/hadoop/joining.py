"""Prepares the disk of a server. Each result is made aside and then renamed, so any step can be interrupted."""

import shutil
from pathlib import Path

import daemons
import node
import peers
import slots
from hdfs import Hdfs
from namenode import NameNode
from node import DATA, Failure, require
from peers import JOURNAL

NAMES = DATA / "names"
DRAFT = DATA / "draft"

# The keys of the file VERSION that a journal shares with its NameNodes.
SHARED = ("namespaceID", "clusterID", "cTime", "layoutVersion")


def found() -> None:
    settle(may_format=True)


def join() -> None:
    settle(may_format=False)


def settle(may_format: bool) -> None:
    if node.slot() is None:
        node.retry(3000, take_slot)
    if not JOURNAL.exists():
        format_journal(node.retry(500, lambda: find_version(may_format)))


def ask_all() -> dict[str, peers.Answer]:
    servers = node.this().servers
    require(len(servers) == len(slots.SLOTS), f"the cluster has {len(servers)} servers, and needs three")

    return {address: peers.ask(address) for address in servers}


def take_slot() -> None:
    taken = {address: answer.slot for address, answer in ask_all().items() if answer.slot}
    require(len(set(taken.values())) == len(taken), "two servers have disks of the same server; attach the disks of one cluster")

    this = node.this()
    draft = new_draft() / "slot"
    draft.write_text(f"{slots.assign(this.servers, taken)[this.address]}\n")
    node.install(draft, DATA / "slot")


def find_version(may_format: bool) -> str:
    """Returns the file VERSION of the cluster's file system. Only the first server creates one, and only if no disk has data."""
    answers = ask_all().values()
    if version := next((a.version for a in answers if a.version), None):
        return version

    if not NAMES.exists():
        if not may_format or any(a.has_blocks for a in answers):
            raise Failure("no server has the list of files any more; recover the cluster from a backup")
        require(node.slot() == slots.SLOTS[0], "the first server has not created the file system yet")
        format_names()

    return (NAMES / "current/VERSION").read_text()


def format_names() -> None:
    draft = new_draft()
    daemons.write_xml(draft / "core-site.xml", {})
    daemons.write_xml(draft / "hdfs-site.xml", {"dfs.namenode.name.dir": f"file://{draft}/names"})

    node.run("env", f"HADOOP_CONF_DIR={draft}", "hdfs", "namenode", "-format", "-nonInteractive")
    node.install(draft / "names", NAMES)


def format_journal(version: str) -> None:
    """Does for one JournalNode what Hadoop can only do for all three at once."""
    lines = [line for line in version.splitlines() if line.startswith(SHARED)]

    draft = new_draft() / JOURNAL.parent.name
    (draft / JOURNAL.name / "current/paxos").mkdir(parents=True)
    (draft / JOURNAL.name / "current/VERSION").write_text("\n".join([*lines, "storageType=JOURNAL_NODE", ""]))
    node.install(draft, JOURNAL.parent)


def copy_names() -> None:
    """Gives a NameNode without files those of the other one."""
    if NAMES.exists():
        return

    other = next(slot for slot in slots.NAMENODES if slot != node.slot())
    node.retry(600, lambda: NameNode.of(other).state())

    draft = new_draft() / "names"
    node.run("hdfs-admin", "namenode", f"-Ddfs.namenode.name.dir=file://{draft}", "-bootstrapStandby", "-nonInteractive", seconds=86400)
    node.install(draft, NAMES)


def new_draft() -> Path:
    shutil.rmtree(DRAFT, ignore_errors=True)
    DRAFT.mkdir()
    return DRAFT


def complete(roster: str) -> None:
    """Waits until HDFS has its folders, and all nodes that keep blocks."""
    wanted = {address for _, address, role in map(str.split, roster.splitlines()) if role != "compute"}

    def attempt() -> None:
        active = NameNode.active()
        missing = wanted - {d.address for d in active.live_datanodes()}

        require(not missing, f"the NameNode does not know {', '.join(sorted(missing))} yet")
        require(Hdfs(active.web).is_set_up(), "HDFS does not have its folders yet")

    node.retry(3500, attempt)
