"""What hadoop-watch does in the background."""

import os
import threading
import time
import traceback
from collections.abc import Callable
from functools import partial

import backup
import health
import journal
import node
import peers
import properties
import slots
import yarn
from hdfs import LEAVING, Hdfs
from namenode import NameNode
from node import RUN


def watch() -> None:
    role = node.this().role
    jobs: list[Callable[[], None]] = []

    def every(seconds: float, work: Callable[[], None]) -> None:
        jobs.append(partial(node.forever, seconds, work))

    if role == "compute":
        every(2, health.ComputeWatch().update)
    else:
        every(1, peers.Directory().update)
        every(2, health.StorageWatch().update)
        every(10, grow)

    if role == "server":
        election, keeper = health.Election(), Keeper()
        jobs.append(peers.serve)
        every(1, election.watch_namenode)
        every(5, election.watch_zookeeper)
        every(2, partial(journal.tidy, peers.JOURNAL / "current"))
        every(3, keeper.update)
        every(10, Prompter().update)
        every(60, backup.tidy)

    threading.excepthook = give_up
    for job in jobs:
        threading.Thread(target=job).start()


def give_up(failure: threading.ExceptHookArgs) -> None:
    """Ends all threads, so that systemd starts them again."""
    traceback.print_exception(failure.exc_value)
    os._exit(1)


class Keeper:
    """Runs beside each NameNode."""

    def __init__(self) -> None:
        self.active: NameNode | None = None
        self.is_set_up = False

    def update(self) -> None:
        if node.slot() not in slots.NAMENODES:
            return

        runs_yarn = self.is_set_up and bool(node.this().all_compute) and yarn.holds_address()
        if runs_yarn or (RUN / "resourcemanager.env").exists():
            yarn.switch(runs_yarn)

        try:
            self.active = self.active or NameNode.active()
            leaving = self.read_leaving(Hdfs(self.active.web))
        except node.Failure:
            self.active = None
            raise

        text = "".join(f"{address}\n" for address in leaving)
        node.publish(RUN / "leaving", text)

        announce("hdfs", text, refresh_nodes)
        if runs_yarn:
            announce("yarn", text, yarn.refresh_nodes)

    def read_leaving(self, hdfs: Hdfs) -> list[str]:
        if not self.is_set_up and not hdfs.is_set_up():
            node.require(hdfs.web.address == node.this().address, "the other server has not set up HDFS yet")
            hdfs.set_up()

        self.is_set_up = True
        return hdfs.names(LEAVING)


def grow() -> None:
    """Restarts a DataNode whose disk has grown. Of those with the old size, only the first does so at a time."""
    if not health.CAUGHT_UP.exists():
        return

    this = node.this()
    growth = properties.capacity(this) - int((RUN / "capacity").read_text())
    if growth <= 0:
        return

    datanodes = NameNode.active().datanodes()
    limit = min((d.capacity + growth / 2 for d in datanodes if d.address == this.address), default=0)
    small = sorted(d.address for d in datanodes if d.capacity < limit)

    others_serve = len(datanodes) >= len(slots.SLOTS) and not any(d.is_silent for d in datanodes)
    if small[:1] == [this.address] and others_serve:
        node.run("systemctl", "restart", "hadoop-datanode")


class Prompter:
    """Asks the DataNodes for their lists of blocks when the copying makes no progress.

    A node that has dropped out of a write keeps an old part of the block, and refuses a new copy. The NameNode learns of that part
    only from such a list, which comes every six hours.
    """

    FIRST_PAUSE = 20

    def __init__(self) -> None:
        self.own = NameNode(node.this().address)
        self.thin, self.since, self.pause = 0, 0.0, self.FIRST_PAUSE

    def update(self) -> None:
        if node.slot() not in slots.NAMENODES or self.own.state() != "active":
            return

        thin = self.own.thin_blocks()
        datanodes = [d for d in self.own.datanodes() if d.takes_blocks] if thin > 0 else []

        if thin != self.thin or len(datanodes) < len(slots.SLOTS):
            self.thin, self.since = thin, time.monotonic()
            self.pause = self.pause if datanodes else self.FIRST_PAUSE
        elif time.monotonic() > self.since + self.pause:
            self.since, self.pause = time.monotonic(), self.pause * 4  # the cause may be another, and a list can be long
            for datanode in datanodes:
                node.run("hdfs-admin", "dfsadmin", "-triggerBlockReport", f"{datanode.address}:9867", seconds=90)


def announce(name: str, leaving: str, refresh: Callable[[], None]) -> None:
    """Has a daemon read the list of leaving nodes, unless it knows that one."""
    known = RUN / f"leaving.{name}"

    if leaving != (known.read_text() if known.exists() else ""):
        refresh()
        node.publish(known, leaving)


def refresh_nodes() -> None:
    node.run("hdfs-admin", "dfsadmin", "-fs", f"hdfs://{node.this().address}:8020", "-refreshNodes", seconds=90)
