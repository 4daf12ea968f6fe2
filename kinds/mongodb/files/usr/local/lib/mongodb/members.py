"""Changes of the replica set's members. Only a lineage's first configuration is forced, and that has one member."""

from dataclasses import dataclass

import node
from node import Client, Document, Failure
from pymongo.errors import OperationFailure, PyMongoError

INVALID_CONFIG, NOT_INITIALIZED = 93, 94

# A member that is further behind gets no vote, and does not count as ready.
MAX_LAG_SECONDS = 15


@dataclass(frozen=True, order=True)
class Lineage:
    """A history of the data. Each restore and each recovery begins one, and members of an earlier one must start over.

    It is stored in the members' tags, which users cannot change.
    """

    number: int = 0
    recovered: int = 0  # the last lineage that a recovery began

    def tags(self) -> dict[str, str]:
        return {"lineage": str(self.number), "recovered": str(self.recovered)}


def stored_config(client: Client) -> Document | None:
    """Works in any state, also on a disk whose configuration has other addresses."""
    return client.local["system.replset"].find_one()


def lineage_in(tags: Document) -> Lineage:
    return Lineage(int(tags["lineage"]), int(tags["recovered"]))


def lineage_of(client: Client) -> Lineage | None:
    config = stored_config(client)
    return lineage_in(config["members"][0]["tags"]) if config else None


def status(client: Client) -> Document | None:
    """Returns None on a node that is no member."""
    try:
        return client.admin.command("replSetGetStatus")
    except OperationFailure as error:
        if error.code in (INVALID_CONFIG, NOT_INITIALIZED):
            return None
        raise


def lag(member: Document, primary: Document) -> float:
    return float((primary["optimeDate"] - member["optimeDate"]).total_seconds())


def primary_in(report: Document) -> Document | None:
    return next((m for m in report["members"] if m["stateStr"] == "PRIMARY"), None)


def has_caught_up(member: Document, report: Document) -> bool:
    primary = primary_in(report)
    return primary is not None and member["stateStr"] in ("PRIMARY", "SECONDARY") and lag(member, primary) <= MAX_LAG_SECONDS


def is_primary(client: Client) -> bool:
    return bool(client.admin.command("hello")["isWritablePrimary"])


def find_primary() -> str:
    """Returns the address of the latest lineage's primary. It may be on a node that is leaving, and so not among the servers."""
    here = node.this()
    addresses = [here.address, *(s for s in here.servers if s != here.address)]
    claims: list[tuple[Lineage, bytes, str]] = []

    for address in addresses:  # the list grows
        try:
            with node.connect(address, 5, log_in=False) as client:
                hello = client.admin.command("hello")
        except PyMongoError:
            continue

        named = node.address_of(hello.get("primary", ""))
        if hello["isWritablePrimary"]:
            claims.append((lineage_in(hello["tags"]), hello["electionId"].binary, address))
        elif named and named not in addresses:
            addresses.append(named)

    if not claims:
        raise Failure("the replica set has no primary")
    return max(claims)[2]


def config_of(primary: Client) -> Document:
    config: Document = primary.admin.command("replSetGetConfig")["config"]
    return config


def member_in(config: Document, address: str) -> Document | None:
    return next((m for m in config["members"] if m["host"] == node.host_of(address)), None)


def reconfigure(primary: Client, config: Document) -> None:
    """Fails if the configuration has changed since it was read. MongoDB waits until a majority has the former one."""
    config["version"] += 1
    primary.admin.command("replSetReconfig", config, maxTimeMS=20_000)


def add(primary: Client, address: str) -> None:
    """Adds a member without a vote, so that no majority depends on it while it copies the data."""
    config = config_of(primary)
    if member_in(config, address):
        return

    members = config["members"]
    free = min(set(range(len(members) + 1)) - {m["_id"] for m in members})
    members.append({"_id": free, "host": node.host_of(address), "votes": 0, "priority": 0, "tags": members[0]["tags"]})
    reconfigure(primary, config)


def remove(primary: Client, address: str) -> None:
    config = config_of(primary)
    member = member_in(config, address)

    if member:
        config["members"].remove(member)
        reconfigure(primary, config)


def give_votes(primary: Client) -> None:
    """Gives a vote to one member that has caught up."""
    config = config_of(primary)
    waiting = {m["host"]: m for m in config["members"] if not m["votes"]}
    report = status(primary) if waiting else None
    if not report:
        return

    for member in report["members"]:
        if member["name"] in waiting and has_caught_up(member, report):
            waiting[member["name"]].update(votes=1, priority=1)
            reconfigure(primary, config)
            return


def lead_alone(client: Client, lineage: Lineage) -> None:
    """Makes this node the only member, and waits until it is the primary."""
    address = node.this().address
    config = stored_config(client)

    former = member_in(config, address) if config else None  # an address must keep its id
    alone = [{"_id": former["_id"] if former else 0, "host": node.host_of(address), "tags": lineage.tags()}]

    if config:
        client.admin.command("replSetReconfig", config | {"members": alone}, force=True)
    else:
        client.admin.command("replSetInitiate", {"_id": node.REPLICA_SET, "members": alone})

    node.retry(600, lambda: require_primary(client))


def require_primary(client: Client) -> None:
    if not is_primary(client):
        raise Failure("this member has not become the primary")


def step_down(address: str) -> None:
    """Stops the writes on a primary until another member has them all, and lets that take over."""
    with node.connect(address) as client:
        if is_primary(client):
            client.admin.command("replSetStepDown", 30, secondaryCatchUpPeriodSecs=10)


def others_in(config: Document) -> list[str]:
    here = node.this().address
    return [address for m in config["members"] if (address := node.address_of(m["host"])) != here]


def take_over(client: Client) -> None:
    """Makes this member the primary, without the loss of any write."""
    if is_primary(client):
        return

    client.admin.command("replSetFreeze", 0)  # it may have stepped down a moment ago

    former = find_primary()
    if former == node.this().address:
        return

    for address in others_in(config_of(client)):
        if address != former:
            freeze(address)

    step_down(former)

    def step_up() -> None:
        if not is_primary(client):
            client.admin.command("replSetStepUp")
        require_primary(client)

    node.retry(15, step_up)


def freeze(address: str) -> None:
    """Keeps a member out of the next election."""
    try:
        with node.connect(address, 5) as client:
            client.admin.command("replSetFreeze", 15)
    except PyMongoError:
        pass  # a member that is down cannot be elected
