"""What keeps a running member in line with its files and its replica set."""

from typing import NoReturn

import accounts
import joining
import members
import node
from node import Client

SMALLEST_RESIZED_OPLOG_MB = 990


def tend() -> NoReturn:
    applied: object = None

    def work(client: Client) -> None:
        nonlocal applied
        hello = client.admin.command("hello")

        if hello["isWritablePrimary"]:
            members.give_votes(client)

            wanted = hello["electionId"], accounts.wanted()
            if wanted != applied:
                accounts.apply(client)
                applied = wanted
        elif "primary" not in hello:
            with node.connect(members.find_primary()) as primary:
                joining.follow_lineage(primary)

    node.forever(1, work)


def reload() -> None:
    node.retry(90, apply_files)


def apply_files() -> None:
    here = node.this()

    with node.connect() as client:
        client.admin.command("rotateCertificates")
        client.admin.command("profile", -1, slowms=here.slow_ms)
        client.admin.command({"setParameter": 1} | {name: int(value) for name, value in here.parameters.items()})

        hello = client.admin.command("hello")
        serves = hello["isWritablePrimary"] or hello["secondary"]
        if serves and here.oplog_mb >= SMALLEST_RESIZED_OPLOG_MB:
            client.admin.command("replSetResizeOplog", size=float(here.oplog_mb))

        if hello["isWritablePrimary"]:
            accounts.apply(client)
