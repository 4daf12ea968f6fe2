"""What a NameNode knows about its cluster."""

import json
from collections.abc import Iterator
from contextlib import suppress
from typing import cast

import peers
import slots
from datanodes import DataNode, with_expired
from node import Failure

from web import Web

PORT = 9871

# A DataNode reports every two seconds.
SILENT_SECONDS = 15


class NameNode:
    def __init__(self, address: str, seconds: float = 5) -> None:
        self.web = Web(address, PORT, seconds=seconds)

    @staticmethod
    def of(slot: int, seconds: float = 5) -> "NameNode":
        if address := peers.addresses().get(slot):
            return NameNode(address, seconds)
        raise Failure(f"{slots.name_of(slot)} has not answered yet")

    @staticmethod
    def each(seconds: float = 5) -> Iterator[tuple["NameNode", str]]:
        """Yields those that answer, with their states."""
        for slot in slots.NAMENODES:
            with suppress(Failure):
                found = NameNode.of(slot, seconds)
                yield found, found.state()

    @staticmethod
    def active(seconds: float = 5) -> "NameNode":
        for found, state in NameNode.each(seconds):
            if state == "active":
                return found
        raise Failure("no NameNode is active")

    def state(self) -> str:
        return str(self.web.bean("service=NameNode,name=NameNodeStatus")["State"])

    def info(self, attribute: str) -> str:
        return str(self.web.bean("service=NameNode,name=NameNodeInfo", attribute)[attribute])

    def in_safe_mode(self) -> bool:
        return self.info("Safemode") != ""

    def counts(self) -> dict[str, int]:
        return cast(dict[str, int], self.web.bean("service=NameNode,name=FSNamesystem"))

    def thin_blocks(self) -> int:
        """Counts the blocks that need another copy, and have one to copy from."""
        counts = self.counts()
        return counts["LowRedundancyBlocks"] + counts["PendingReconstructionBlocks"] - counts["MissingBlocks"]

    def datanodes(self) -> list[DataNode]:
        """Includes the expired ones. The NameNode counts their copies until its next check, which can be minutes away."""
        live = self.live_datanodes()
        if not live:
            return []

        topology = cast(list[dict[str, list[dict[str, str]]]], self.web.ask("GET", "/topology"))
        racks = {d["ip"].split(":")[0]: rack for entry in topology for rack, members in entry.items() for d in members}
        return with_expired(live, racks)

    def live_datanodes(self) -> list[DataNode]:
        return [
            DataNode(
                d["xferaddr"].split(":")[0],
                d["location"],
                d["lastContact"] > SILENT_SECONDS,
                d["adminState"],
                d["capacity"],
                d["used"],
                d["remaining"],
            )
            for d in json.loads(self.info("LiveNodes")).values()
        ]
