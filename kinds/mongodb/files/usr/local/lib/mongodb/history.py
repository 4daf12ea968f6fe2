"""Backups, and the restores and recoveries that give the data another history."""

import json
import os
from datetime import UTC, datetime
from functools import partial
from pathlib import Path

import accounts
import changes
import joining
import loading
import members
import node
from bson import Int64, Timestamp
from members import Lineage
from node import Client, Failure

UNPACKING = Path("/data/unpacking")
RESTORED = Path("/data/restored")
# This file among restored data has the lineage that it is to begin.
PENDING = "pleiad.lineage"
DUMPED = Path("/run/mongodb/dumped")


def catch_up() -> None:
    """Waits until this member has all writes that were acknowledged before a backup began."""
    with node.connect(members.find_primary()) as primary:
        # mongodump begins with the last entry, and would refuse a rename that is already over.
        primary.admin.command("appendOplogNote", data={"msg": "a backup begins"})
        wanted = changes.last_entry(primary)["ts"]

    with node.connect() as client:
        DUMPED.write_text(history_of(client))
        node.retry(300, lambda: require_committed(client, wanted))


def confirm() -> None:
    """Fails if a dump can have writes that a failover has undone, or still may."""
    with node.connect() as client:
        last = changes.last_entry(client)["ts"]
        node.retry(300, lambda: require_committed(client, last))

        if DUMPED.read_text() != history_of(client):
            raise Failure("a failover has undone writes during the backup")


def history_of(client: Client) -> str:
    return f"{members.lineage_of(client)} {client.admin.command('replSetGetRBID')['rbid']}"


def require_committed(client: Client, ts: Timestamp) -> None:
    if not changes.first_from(client, ts):
        raise Failure("the latest writes have not reached this member and a majority")


def unpack(backup: str, target: str, lineage: str) -> None:
    """Builds the restored database next to the running one."""
    joining.discard(RESTORED)
    joining.discard(UNPACKING)

    try:
        with loading.server(UNPACKING) as client:
            last = loading.load_backup(UNPACKING, backup)
            if target:
                moment = None if target == "latest" else datetime.fromisoformat(target).astimezone(UTC).replace(tzinfo=None)
                loading.load_changes(client, last, moment)

            # The cluster has its own accounts.
            client.admin["system.users"].delete_many({})
            client.admin["system.roles"].delete_many({})

        with node.connect() as running:
            former = members.lineage_of(running) or Lineage()

        (UNPACKING / "data" / PENDING).write_text(json.dumps(Lineage(int(lineage), former.recovered).tags()))
        os.sync()
        (UNPACKING / "data").rename(RESTORED)
    finally:
        joining.discard(UNPACKING)


def restore(number: str) -> None:
    """Makes this node the primary of the database that unpack has built. The others then see its lineage, and start over."""
    if pending_in(RESTORED, number):
        if node.DATA.exists() and has_data():
            end_history()
        replace_data()

    lineage = pending_in(node.DATA, number)
    if not lineage:
        raise Failure("the unpacked database is gone; restore the backup again")

    begin(lineage)


def pending_in(folder: Path, number: str) -> Lineage | None:
    """Returns None unless a folder has the data of this restore. One that was canceled may have left its own."""
    file = folder / PENDING
    lineage = members.lineage_in(json.loads(file.read_text())) if file.exists() else None

    return lineage if lineage and lineage.number == int(number) else None


def has_data() -> bool:
    """Returns False for what MongoDB has created after an interruption of replace_data."""
    node.systemctl("start", "mongod")

    with node.connect() as client:
        return node.retry(600, lambda: members.lineage_of(client)) is not None


def end_history() -> None:
    """Stops the writes and saves them all, so that another restore can undo this one."""
    with node.connect() as client:
        node.retry(120, lambda: members.take_over(client))

        for address in members.others_in(members.config_of(client)):  # then none of them can win an election
            node.retry(120, partial(members.remove, client, address))

        client.admin.command("replSetStepDown", 3600, secondaryCatchUpPeriodSecs=0, force=True)
        stopped_at = datetime.now(UTC).replace(tzinfo=None)

        node.systemctl("stop", "mongodb-changes")
        try:
            if node.retry(300, changes.is_open):
                node.retry(300, lambda: changes.send_rest(client, stopped_at))
            node.retry(300, lambda: changes.agent("close"))
        except BaseException:
            client.admin.command("replSetFreeze", 0)
            raise
        finally:
            node.systemctl("start", "mongodb-changes")


def replace_data() -> None:
    node.systemctl("stop", "mongod")

    joining.discard(node.DATA)
    RESTORED.rename(node.DATA)
    os.sync()


def revive(number: str) -> None:
    begin(Lineage(int(number), int(number)))


def begin(lineage: Lineage) -> None:
    node.systemctl("start", "mongod")
    node.retry(1800, node.answers)

    with node.connect() as client:
        if members.lineage_of(client) != lineage:
            members.lead_alone(client, lineage)

        # The time in seconds is above all earlier terms, because they grow by less than one a second.
        node.retry(120, lambda: advance_term(client, lineage.number // 1000))

    node.retry(120, apply_accounts)


def apply_accounts() -> None:
    with node.connect(members.find_primary()) as primary:
        accounts.apply(primary)


def advance_term(client: Client, term: int) -> None:
    """Drivers ignore a primary whose term of election is below one that they have seen. No command sets the term, but a
    member takes that of any request for its vote.
    """
    report = client.admin.command("replSetGetStatus")

    if report["term"] < term:
        last = report["optimes"]["appliedOpTime"]
        candidate = {"candidateIndex": 0, "configVersion": 0, "configTerm": 0, "lastAppliedOpTime": last, "lastWrittenOpTime": last}
        client.admin.command({"replSetRequestVotes": 1, "setName": node.REPLICA_SET, "dryRun": True, "term": Int64(term), **candidate})
        raise Failure("the member has not taken a later term")
