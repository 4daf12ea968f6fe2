"""The roles and users. Users cannot create any, so all that Pleiad does not list are deleted."""

import hashlib
import json
from pathlib import Path

import node
from node import Client, Document

SPACE = Path("/run/mongodb-space")
MAJORITY = {"w": "majority", "wtimeout": 20_000}

READ = ["readAnyDatabase"]
WRITE = [*READ, "readWriteAnyDatabase", "dbAdminAnyDatabase"]

# The role clusterMonitor could also read the oplog, which has the keys and accounts.
MONITOR: list[Document] = [
    {"resource": {"cluster": True}, "actions": ["hostInfo", "inprog", "replSetGetConfig", "replSetGetStatus", "serverStatus", "top"]},
    {"resource": {"db": "", "collection": ""}, "actions": ["indexStats"]},
]
DELETE = [{"resource": {"db": "", "collection": ""}, "actions": ["remove", "dropCollection", "dropDatabase", "dropIndex", "compact"]}]


def is_full() -> bool:
    return SPACE.exists() and SPACE.read_text().strip() in ("full", "critical")


def wanted() -> tuple[bool, str]:
    """Returns the inputs of apply, so that a caller can tell whether they have changed."""
    return is_full(), (node.CONFIG / "logins.json").read_text()


def apply(primary: Client, only_missing: bool = False) -> None:
    """With only_missing, it leaves a replica set alone that has accounts, because a node that joins may not know the latest."""
    if only_missing and primary.admin["system.users"].find_one({"user": "CN=reader"}):
        return

    full, logins = wanted()
    set_role(primary, "writer", READ if full else WRITE, MONITOR + DELETE)
    set_role(primary, "reader", READ, MONITOR)

    set_logins(primary, json.loads(logins))

    for role in ("writer", "reader"):  # for people's certificates
        if not primary.admin["system.users"].find_one({"user": f"CN={role}"}):
            primary["$external"].command("createUser", f"CN={role}", roles=[{"role": role, "db": "admin"}], writeConcern=MAJORITY)


def set_role(primary: Client, name: str, roles: list[str], privileges: list[Document]) -> None:
    present = primary.admin["system.roles"].find_one({"role": name, "db": "admin"})
    if present and rights([r["role"] for r in present["roles"]], present["privileges"]) == rights(roles, privileges):
        return

    primary.admin.command("updateRole" if present else "createRole", name, roles=roles, privileges=privileges, writeConcern=MAJORITY)


def rights(roles: list[str], privileges: list[Document]) -> set[str]:
    return {*roles, *(action for privilege in privileges for action in privilege["actions"])}


def may_write(client: Client) -> bool:
    return client.admin["system.roles"].find_one({"role": "writer", "roles.role": "readWriteAnyDatabase"}) is not None


def set_logins(primary: Client, logins: list[Document]) -> None:
    present = {u["user"]: u.get("customData") for u in primary.admin["system.users"].find({"db": "admin"})}

    for name in present.keys() - {login["User"] for login in logins}:
        primary.admin.command("dropUser", name, writeConcern=MAJORITY)

    for login in logins:
        name = login["User"]
        stamp = {"digest": hashlib.sha256(f"{login['Role']} {login['Password']}".encode()).hexdigest()}
        if present.get(name) == stamp:
            continue

        primary.admin.command(
            "updateUser" if name in present else "createUser",
            name,
            pwd=login["Password"],
            roles=[login["Role"]],
            mechanisms=["SCRAM-SHA-256"],
            customData=stamp,
            writeConcern=MAJORITY,
        )
