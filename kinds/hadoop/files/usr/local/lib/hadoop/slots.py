"""Gives the three servers their places, without any input or output.

Hadoop and ZooKeeper read the list of servers only when they start, but a replaced node has another address. So each server's
disk has a *slot*, and the lists have the names server-1 to server-3. The first two run the NameNodes.
"""

SLOTS = (1, 2, 3)
NAMENODES = (1, 2)

# The server without a NameNode writes the backups.
SPARE = 3


def name_of(slot: int) -> str:
    return f"server-{slot}"


def assign(zones: dict[str, str], taken: dict[str, int]) -> dict[str, int]:
    """Returns the slots of all servers by address. A server that takes its slot does not change the result for the others."""
    first, *others = sorted(zones)
    others.sort(key=lambda address: zones[address] == zones[first])  # the NameNodes get different zones

    waiting = [address for address in [first, *others] if address not in taken]
    free = [slot for slot in SLOTS if slot not in taken.values()]
    return taken | dict(zip(waiting, free, strict=True))


def learn(addresses: dict[int, str], address: str, slot: int | None) -> dict[int, str]:
    """Returns the addresses by slot after an answer. Two names for one node would count its journal twice."""
    others = {other: at for other, at in addresses.items() if at != address}
    return others if slot is None else others | {slot: address}


def hosts(addresses: dict[int, str]) -> str:
    """Hadoop does not start with a name that is unknown, so such a name gets an address at which no server listens."""
    return "".join(f"{addresses.get(slot, f'127.0.2.{slot}')} {name_of(slot)}\n" for slot in SLOTS)
