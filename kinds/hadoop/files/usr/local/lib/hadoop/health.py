"""Watches the daemons of a node, and writes the files that scripts/state.sh reads."""

import json
import socket
import time
from contextlib import suppress
from typing import cast

import node
import peers
import slots
import yarn
from datanodes import COPIES
from namenode import NameNode
from node import RUN, Failure
from properties import NODEMANAGER_PORT, ZOOKEEPER_PORT

from web import Web

SEEN = RUN / "seen"

# These last until one of the node's daemons starts again.
ANSWERED = SEEN / "answered"
CAUGHT_UP = SEEN / "caught-up"

# A failover takes this long at most, and a node's state outlasts it.
FAILOVER_SECONDS = 60
STALL_SECONDS = 300


def note(name: str, state: str, seconds: int) -> None:
    node.publish(SEEN / name, f"{int(time.time()) + seconds} {state}\n")


def start_over() -> None:
    for path in (ANSWERED, CAUGHT_UP, SEEN / "node"):
        path.unlink(missing_ok=True)


def zookeeper_serves() -> bool:
    return b"Zookeeper version" in peers.exchange(node.this().address, ZOOKEEPER_PORT, b"srvr")


class Election:
    """Tells keepalived whether the node may have the cluster's address."""

    def __init__(self) -> None:
        self.own = NameNode(node.this().address, seconds=8)

    def watch_namenode(self) -> None:
        if node.slot() not in slots.NAMENODES:
            return

        try:
            note("namenode", self.own.state(), 15)
        except Failure:
            (SEEN / "namenode").unlink(missing_ok=True)
            raise

    def watch_zookeeper(self) -> None:
        if node.slot() in slots.NAMENODES:
            note("zookeeper", "serving" if zookeeper_serves() else "electing", 15)


class Watch:
    def __init__(self) -> None:
        self.this = node.this()
        self.next_look = 0.0
        self.last_quorum = -float(FAILOVER_SECONDS)

    def update(self) -> None:
        if CAUGHT_UP.exists() and time.monotonic() < self.next_look:
            return
        self.next_look = time.monotonic() + 10

        try:
            self.ask_daemons()
        except node.ERRORS as error:
            note("node", f"silent one of its daemons does not answer: {str(error).split(': ')[0]}" if ANSWERED.exists() else "starting", 90)
            raise
        node.publish(ANSWERED, "")

        note("node", self.state(), 90)

    def ask_daemons(self) -> None:
        raise NotImplementedError

    def state(self) -> str:
        """Returns "serving" or a symptom, which can be followed by the progress."""
        raise NotImplementedError

    def rides_out(self, is_connected: bool) -> bool:
        """Reports whether the node is connected, or has served until a moment ago."""
        if is_connected:
            self.last_quorum = time.monotonic()
        return is_connected or (CAUGHT_UP.exists() and time.monotonic() < self.last_quorum + FAILOVER_SECONDS)


class ComputeWatch(Watch):
    def ask_daemons(self) -> None:
        socket.create_connection((self.this.address, NODEMANAGER_PORT), 3).close()

    def state(self) -> str:
        is_registered = False
        with suppress(Failure):
            is_registered = yarn.state_of(self.this.address) not in (None, "LOST", "SHUTDOWN")

        if not self.rides_out(is_registered):
            return "no-manager"

        CAUGHT_UP.touch()
        return "serving"


class StorageWatch(Watch):
    def __init__(self) -> None:
        super().__init__()
        self.datanode = Web(self.this.address, 9865, seconds=10)
        self.journal = Web(self.this.address, 8481, seconds=10)
        self.namenode = NameNode(self.this.address, seconds=10)

        self.links: list[dict[str, str]] = []
        self.next_roll = 0.0
        self.progress, self.progress_time = "", 0.0

    def ask_daemons(self) -> None:
        self.links = json.loads(str(self.datanode.bean("service=DataNode,name=DataNodeInfo", "BPServiceActorInfo")["BPServiceActorInfo"]))

        if self.this.role == "server":
            self.journal.bean("service=JournalNode,name=JournalNodeInfo")
        if node.slot() in slots.NAMENODES:
            self.namenode.state()
            socket.create_connection((self.this.address, 8019), 3).close()  # the failover controller

    def state(self) -> str:
        if not self.rides_out(self.is_connected()):
            return "no-quorum"
        if CAUGHT_UP.exists():
            return "serving"

        active = NameNode.active()
        if active.in_safe_mode():
            return "serving"  # it waits for blocks, maybe those of nodes that join only after this one

        if arrears := self.arrears(active):
            return self.judge(arrears)

        CAUGHT_UP.touch()
        return "serving"

    def is_connected(self) -> bool:
        reports = any(link["NamenodeHaState"] == "active" and int(link["LastHeartbeatResponseTime"]) < 15 for link in self.links)

        with suppress(OSError):
            return reports and (self.this.role != "server" or zookeeper_serves())
        return False

    def arrears(self, active: NameNode) -> str:
        """Says why the next node must not stop yet."""
        if self.this.role == "server" and not self.journal_takes_edits():
            return "journal"
        if node.slot() in slots.NAMENODES and self.namenode.in_safe_mode():
            return f"standby {self.namenode.info('Safemode')}"

        # The NameNode still counts the copies on a lost disk until it gives up on its node.
        datanodes = active.datanodes()
        if any(d.is_silent for d in datanodes):
            return f"silence {int(time.time())}"

        thin = active.thin_blocks() if sum(d.takes_blocks for d in datanodes) >= COPIES else 0
        return f"blocks {thin}" if thin > 0 else ""

    def journal_takes_edits(self) -> bool:
        """A restarted JournalNode gets edits only from the next segment on. Until then, a NameNode ends itself if another one stops."""
        with suppress(Failure):
            if cast(int, self.journal.bean("service=JournalNode,name=Journal-hadoop")["BatchesWritten"]) > 0:
                return True

        if time.monotonic() > self.next_roll:
            node.run("hdfs-admin", "dfsadmin", "-rollEdits", seconds=80)
            self.next_roll = time.monotonic() + 10
        return False

    def judge(self, arrears: str) -> str:
        if arrears != self.progress:
            self.progress, self.progress_time = arrears, time.monotonic()

        is_stalled = arrears.startswith("blocks") and time.monotonic() > self.progress_time + STALL_SECONDS
        return "stalled" if is_stalled else f"catching-up {arrears}"
