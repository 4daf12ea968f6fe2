"""Makes the keytabs and the KDC's database from the cluster's passwords.

Each server has a KDC of its own, and all have the same keys. So there is nothing to replicate or to back up.
A principal never changes its password.
"""

import json
import secrets
import shutil
from pathlib import Path
from tempfile import TemporaryDirectory

import accounts
import node
import slots
from node import CONFIG, REALM, RUN

DATABASE = Path("/run/hadoop-kdc")
CIPHER = "aes256-cts-hmac-sha1-96"

BUILT_IN = ("K/M", "kadmin/", "krbtgt/")


def passwords() -> dict[str, str]:
    return dict(json.loads((CONFIG / "passwords.json").read_text()))


def web_principals() -> list[str]:
    return [f"HTTP/{host}" for host in ["cluster", node.this().endpoint, *map(slots.name_of, slots.SLOTS)]]


def write_keytabs() -> None:
    this, known = node.this(), passwords()
    write_keytab("yarn", "yarn", ["yarn/cluster"], known["yarn"])

    if this.role == "compute":
        write_keytab("web", "hadoop", [f"HTTP/{this.address}"], known["yarn"])
    else:
        write_keytab("hdfs", "hdfs", ["hdfs/cluster"], known["hdfs"])
        write_keytab("web", "hadoop", web_principals(), known["web"])


def write_keytab(name: str, group: str, principals: list[str], password: str) -> None:
    target = RUN / f"{name}.keytab"
    if target.exists():
        return

    with TemporaryDirectory(dir=RUN) as folder:
        entries = "".join(f"addent -password -p {principal}@{REALM} -k 1 -e {CIPHER}\n{password}\n" for principal in principals)
        node.run("ktutil", stdin=f"{entries}wkt {folder}/keytab\n")
        node.publish(target, Path(folder, "keytab").read_bytes(), group)


def update_database() -> None:
    known = passwords()
    if not (DATABASE / "whole").exists():
        create_database(known["tickets"])

    services = {"hdfs/cluster": known["hdfs"], "yarn/cluster": known["yarn"]}
    services |= dict.fromkeys(web_principals(), known["web"])
    services |= {f"HTTP/{address}": known["yarn"] for address in node.this().all_compute}

    wanted = {name: f"-pw {password}" for name, password in services.items()}
    wanted |= {user.principal: f"+requires_preauth -allow_svr -pw {user.password}" for user in accounts.users()}

    have = principals()
    if have == wanted.keys():
        return

    commands = [f"addprinc {wanted[name]} {name}" for name in wanted.keys() - have]
    commands += [f"delprinc -force {name}" for name in have - wanted.keys()]
    node.run("kadmin.local", stdin="\n".join([*commands, ""]))

    # kadmin succeeds even if its commands fail.
    node.require(principals() == wanted.keys(), "the KDC has not taken all principals")


def principals() -> set[str]:
    names = node.run("kadmin.local", "listprincs").split()
    return {name.removesuffix(f"@{REALM}") for name in names if not name.startswith(BUILT_IN)}


def create_database(tickets: str) -> None:
    shutil.rmtree(DATABASE, ignore_errors=True)
    DATABASE.mkdir(0o700)

    node.run("kdb5_util", "create", "-s", stdin=f"{secrets.token_hex()}\n" * 2)
    output = node.run("kadmin.local", stdin=f"cpw -pw {tickets} krbtgt/{REALM}\n")
    node.require("changed" in output, "the KDC has not taken the key for tickets")

    (DATABASE / "whole").touch()
