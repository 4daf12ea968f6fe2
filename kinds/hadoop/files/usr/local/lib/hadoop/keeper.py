"""Runs beside each NameNode. It sets up a new HDFS, starts YARN with the active one, and passes on the marks of leaving.py."""

from collections.abc import Callable

import node
import slots
import yarn
from hdfs import LEAVING, Hdfs
from namenode import NameNode
from node import RUN


class Keeper:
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


def announce(name: str, leaving: str, refresh: Callable[[], None]) -> None:
    """Has a daemon read the list of leaving nodes, unless it knows that one."""
    known = RUN / f"leaving.{name}"

    if leaving != (known.read_text() if known.exists() else ""):
        refresh()
        node.publish(known, leaving)


def refresh_nodes() -> None:
    node.run("hdfs-admin", "dfsadmin", "-fs", f"hdfs://{node.this().address}:8020", "-refreshNodes", seconds=90)
