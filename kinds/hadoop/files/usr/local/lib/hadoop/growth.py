"""Restarts a DataNode whose disk has grown, if it cannot see that by itself."""

import datanodes
import health
import node
import properties
from namenode import NameNode
from node import RUN


def update() -> None:
    this = node.this()
    if not health.CAUGHT_UP.exists() or not properties.shares_pool(this):
        return

    growth = properties.capacity(this) - int((RUN / "capacity").read_text())
    if growth > 0 and datanodes.grows_next(NameNode.active().datanodes(), this.address, growth):
        node.run("systemctl", "restart", "hadoop-datanode")
