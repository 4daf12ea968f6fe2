"""What Pleiad learns about a member and its replica set."""

import time
from datetime import UTC, datetime
from pathlib import Path
from typing import NoReturn

import accounts
import members
import node
from node import Client, Document
from pymongo import WriteConcern
from pymongo.errors import PyMongoError

RUN = Path("/run/mongodb")
VALID_SECONDS = 5


def watch() -> NoReturn:
    """Writes the file that scripts/state.sh reads."""
    RUN.mkdir(exist_ok=True)
    known: Client | None = None

    def work(client: Client) -> None:
        nonlocal known
        report = members.status(client)
        state = state_of(report, members.config_of(client)) if report else "removed"

        (RUN / "state.new").write_text(f"{int(time.time()) + VALID_SECONDS} {state}\n")
        (RUN / "state.new").rename(RUN / "state")

        if client is not known:  # a mongod that has answered once is no longer starting
            (RUN / "answered").write_text(str(client.admin.command("serverStatus")["pid"]))
            (node.DATA / "pleiad.damaged").unlink(missing_ok=True)
            known = client

    node.forever(1, work)


def state_of(report: Document, config: Document) -> str:
    """Returns a duty followed by the members that are up, or a symptom followed by the progress."""
    own = next(m for m in report["members"] if m.get("self"))

    if report.get("tooStale"):
        return "stale"
    if own["stateStr"] == "STARTUP2":
        progress = report.get("initialSyncStatus", {})
        return f"copying {progress.get('approxTotalBytesCopied')}-{progress.get('appliedOps')}"
    if not members.primary_in(report):
        return "no-primary"

    votes = any(m["votes"] for m in config["members"] if m["host"] == own["name"])
    if not votes or not members.has_caught_up(own, report):
        return f"catching-up {own['optime']['ts'].time}"

    up = " ".join(node.address_of(m["name"]) for m in report["members"] if m["health"])
    return f"{'primary' if own['stateStr'] == 'PRIMARY' else 'standby'} {up}"


def review() -> None:
    with node.connect(seconds=5) as client:
        report = members.status(client)
        primary = members.primary_in(report) if report else None
        is_full = primary is not None and not accounts.may_write(client)

    if not report or not primary or not takes_write(node.address_of(primary["name"])):
        print("WritesPossible: a write does not reach a majority; see which nodes are down with 'pleiad cluster check'")
        return

    if is_full:
        print("WritesPossible: the primary's data disk is full; drop collections, or run 'pleiad cluster update NAME --data-disk-size GB'")

    for member in report["members"]:
        if member["stateStr"] == "SECONDARY" and members.lag(member, primary) > 120:
            print(f"StandbysAdvance: {member['name']} is over two minutes behind the primary; write less, or choose a larger flavor")


def takes_write(address: str) -> bool:
    try:
        with node.connect(address, 5) as primary:
            own = primary.config.get_collection("pleiad", write_concern=WriteConcern("majority", wtimeout=3000))
            own.replace_one({"_id": "health"}, {"checked": datetime.now(UTC)}, upsert=True)
    except PyMongoError:
        return False

    return True


def metrics() -> None:
    with node.connect(seconds=10) as client:
        server = client.admin.command("serverStatus")
        report = members.status(client)

    cache = server["wiredTiger"]["cache"]
    values = {
        "connections": server["connections"]["current"],
        "memory_resident_bytes": server["mem"]["resident"] << 20,
        "cache_bytes": cache["bytes currently in the cache"],
        "cache_dirty_bytes": cache["tracked dirty bytes in the cache"],
        "cache_limit_bytes": cache["maximum bytes configured"],
        "queued_operations": server["globalLock"]["currentQueue"]["total"],
        "open_cursors": server["metrics"]["cursor"]["open"]["total"],
    }

    for name in ("insert", "query", "update", "delete", "getmore", "command"):
        values[f'operations_total{{type="{name}"}}'] = server["opcounters"][name]
    for name in ("reads", "writes", "commands"):
        values[f'latency_seconds_sum{{type="{name}"}}'] = server["opLatencies"][name]["latency"] / 1e6
        values[f'latency_seconds_count{{type="{name}"}}'] = server["opLatencies"][name]["ops"]

    if report and (primary := members.primary_in(report)):
        own = next(m for m in report["members"] if m.get("self"))
        values["members_up"] = sum(1 for m in report["members"] if m["health"])
        values["primary"] = int(own is primary)
        values["replication_lag_seconds"] = max(0, members.lag(own, primary))

    for name, value in values.items():
        print(f"mongodb_{name} {value}")
