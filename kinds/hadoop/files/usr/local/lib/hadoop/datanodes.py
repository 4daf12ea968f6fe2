"""Decides what the DataNodes can hold, and which one can stop, without any input or output."""

import math
from dataclasses import dataclass

COPIES = 3

# How full the disks that stay can get when a node leaves.
FULLEST = 0.8

LARGER = "keep the nodes, delete files, or enlarge the disks with 'pleiad cluster update NAME --data-disk-size GB'"


@dataclass(frozen=True)
class DataNode:
    """One that the NameNode has not given up on yet."""

    address: str
    rack: str
    is_silent: bool
    # "In Service", "Decommission In Progress", "Decommissioned" or "Expired"
    duty: str
    capacity: int
    used: int
    remaining: int

    @property
    def takes_blocks(self) -> bool:
        return self.duty == "In Service" and not self.is_silent


def with_expired(live: list[DataNode], racks: dict[str, str]) -> list[DataNode]:
    """Adds a silent node for each further address that has a rack."""
    expired = racks.keys() - {d.address for d in live}
    return live + [DataNode(address, racks[address], True, "Expired", 0, 0, 0) for address in sorted(expired)]


def room(datanodes: list[DataNode]) -> int:
    """Returns the bytes of blocks that fit. The capacity also counts what btrfs keeps for itself."""
    return sum(d.used + d.remaining for d in datanodes if d.takes_blocks)


def fewest(datanodes: list[DataNode]) -> int:
    """Returns how many nodes of the average size the blocks need."""
    staying = [d for d in datanodes if d.takes_blocks]
    used = sum(d.used for d in staying)

    return math.ceil(len(staying) * used / (room(staying) * FULLEST)) if used else 0


def removal_problem(datanodes: list[DataNode], address: str) -> str:
    others = [d for d in datanodes if d.takes_blocks and d.address != address]
    used = sum(d.used for d in datanodes if d.takes_blocks)

    if len(others) < COPIES:
        return "fewer than three other nodes are up; see 'pleiad cluster check'"
    if used > FULLEST * room(others):
        return f"the other disks would be over {FULLEST:.0%} full; {LARGER}"
    return ""


def grows_next(datanodes: list[DataNode], address: str, growth: int) -> bool:
    """Reports whether a node can restart to use its larger disk. All must be up, and it must be the first with the old size."""
    if len(datanodes) < COPIES or any(d.is_silent for d in datanodes):
        return False

    limit = min((d.capacity + growth / 2 for d in datanodes if d.address == address), default=0)
    return address == min((d.address for d in datanodes if d.capacity < limit), default=None)
