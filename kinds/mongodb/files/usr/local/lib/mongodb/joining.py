"""How a node becomes a member, with whatever its disk has, and how it leaves."""

import fcntl
import os
import shutil
import time
from pathlib import Path

import accounts
import members
import node
from members import Lineage
from node import Client, Failure

DAY = 86400
SET_ASIDE = Path("/data/.pleiad/damaged")


def found() -> None:
    """Runs on all first servers. Their disks may come from a deleted cluster, so the one with the latest data leads."""
    node.retry(600, elect_founder)
    join()


def elect_founder() -> None:
    try:
        members.find_primary()
        return
    except Failure:
        pass

    here = node.this()
    lineage, *_, address = max(progress_of(server) for server in here.servers)
    if address != here.address:
        raise Failure(f"{address} has not founded the replica set")

    with node.connect() as client:
        members.lead_alone(client, lineage)


def progress_of(address: str) -> tuple[Lineage, int, int, int, str]:
    with node.connect(address) as client:
        lineage = members.lineage_of(client)
        is_partial = client.local["replset.minvalid"].find_one({"doingInitialSync": True})
        last = None if is_partial or not lineage else client.local["oplog.rs"].find_one(sort=[("$natural", -1)])

    if not lineage or not last:
        return Lineage(), -2, 0, 0, address
    return lineage, last.get("t", -1), last["ts"].time, last["ts"].inc, address


def join() -> None:
    node.retry(600, enter)

    with node.connect() as client:
        node.retry(DAY, lambda: require_vote(client))


def enter() -> None:
    with node.connect(members.find_primary()) as primary:
        follow_lineage(primary)
        members.add(primary, node.this().address)
        accounts.apply(primary, only_missing=True)


def require_vote(client: Client) -> None:
    report = members.status(client)
    if report and report.get("tooStale"):
        start_over(keep=False)

    if not report:
        enter()
    elif node.host_of(node.this().address) in voters(client):
        return

    raise Failure("this member has not caught up with the primary")


def voters(client: Client) -> list[str]:
    return [m["host"] for m in members.config_of(client)["members"] if m["votes"]]


def follow_lineage(primary: Client) -> None:
    """Starts over if a restore or a recovery has replaced the history that this node has."""
    with Path("/run/mongodb-lineage.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)

        with node.connect() as client:
            own = members.lineage_of(client)
        latest = members.lineage_of(primary)
        if own is None or latest is None or own.number == latest.number:
            return

        if own > latest:
            raise Failure("the primary has data from before a restore or a recovery")

        start_over(keep=own.number < latest.recovered)  # it may have writes that the survivor had not got
        node.retry(60, lambda: members.add(primary, node.this().address))


def start_over(keep: bool) -> None:
    node.systemctl("stop", "mongod")

    try:
        if keep:
            SET_ASIDE.mkdir(parents=True, exist_ok=True)
            node.DATA.rename(SET_ASIDE / time.strftime("%Y%m%d-%H%M%S", time.gmtime()))
        else:
            discard(node.DATA)
    finally:
        node.systemctl("start", "mongod")


def discard(folder: Path) -> None:
    """Deletes a folder so that an interruption leaves no half of it in its place."""
    trash = Path("/data/discarded")
    shutil.rmtree(trash, ignore_errors=True)

    if folder.exists():
        folder.rename(trash)
        os.sync()
        shutil.rmtree(trash)


def rejoin() -> None:
    """Mends a member that is stale or was removed. It gives its data up only while there is a primary."""
    node.retry(60, enter)

    with node.connect() as client:
        report = node.retry(60, lambda: members.status(client))
    if report and report.get("tooStale"):
        start_over(keep=False)


def drain(address: str) -> None:
    """Moves the primary off a node."""
    if address == node.this().address:
        return  # no other node stays

    def hand_over() -> None:
        if members.find_primary() == address:
            members.step_down(address)
            raise Failure(f"{address} is still the primary")

    node.retry(120, hand_over)


def demote(address: str) -> None:
    def remove() -> None:
        with node.connect(members.find_primary()) as primary:
            members.remove(primary, address)

    if address != node.this().address:
        drain(address)
        node.retry(120, remove)


def switchover() -> None:
    with node.connect() as client:
        members.take_over(client)


def restart() -> None:
    """MongoDB also steps down when it stops, but waits less for a member that is behind."""
    try:
        with node.connect() as client:
            if len(voters(client)) > 1:
                members.step_down("localhost")
    except node.ERRORS:
        pass  # a bad setting may keep it from running

    node.systemctl("restart", "mongod")
    Path("/run/mongodb/state").unlink(missing_ok=True)
    node.retry(180, node.answers)


def complete(roster: str) -> None:
    addresses = {line.split()[1] for line in roster.splitlines()}

    with node.connect(members.find_primary(), 3000) as primary:
        voting = {node.address_of(host) for host in voters(primary)}
        if addresses - voting:
            raise Failure(f"{min(addresses - voting)} has no vote yet")

        if voting == addresses == set(node.this().servers):
            finish_upgrade(primary, addresses)


def finish_upgrade(primary: Client, addresses: set[str]) -> None:
    """Raises the feature compatibility version once all members run a later release. The next upgrade needs that."""
    state = primary.admin.command("getParameter", featureCompatibilityVersion=1)["featureCompatibilityVersion"]
    series = series_of(primary)
    if state == {"version": series}:
        return

    for address in addresses:
        with node.connect(address) as client:
            if series_of(client) != series:
                return

    primary.admin.command("setFeatureCompatibilityVersion", series, confirm=True)


def series_of(client: Client) -> str:
    major, minor, *_ = client.admin.command("buildInfo")["versionArray"]
    return f"{major}.{minor}"
