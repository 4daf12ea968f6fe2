"""Asks the DataNodes for their lists of blocks when the copying makes no progress.

A node that has dropped out of a write keeps an old part of the block, and refuses a new copy. The NameNode learns of that part
only from such a list, which comes every six hours.
"""

import time

import node
import slots
from datanodes import COPIES
from namenode import NameNode


class Prompter:
    FIRST_PAUSE = 20

    def __init__(self) -> None:
        self.own = NameNode(node.this().address)
        self.thin, self.since, self.pause = 0, 0.0, self.FIRST_PAUSE

    def update(self) -> None:
        if node.slot() not in slots.NAMENODES or self.own.state() != "active":
            return

        thin = self.own.thin_blocks()
        datanodes = [d for d in self.own.datanodes() if d.takes_blocks] if thin > 0 else []

        if thin != self.thin or len(datanodes) < COPIES:
            self.thin, self.since = thin, time.monotonic()
            self.pause = self.pause if datanodes else self.FIRST_PAUSE
        elif time.monotonic() > self.since + self.pause:
            self.since, self.pause = time.monotonic(), self.pause * 4  # the cause may be another, and a list can be long
            for datanode in datanodes:
                node.run("hdfs-admin", "dfsadmin", "-triggerBlockReport", f"{datanode.address}:9867", seconds=90)
