"""What all commands know about their node, and how they reach MongoDB."""

import json
import subprocess
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any, NoReturn, TypeVar

from pymongo import MongoClient
from pymongo.errors import PyMongoError

Document = dict[str, Any]
Client = MongoClient[Document]
T = TypeVar("T")

CONFIG = Path("/etc/mongodb")
DATA = Path("/data/mongodb")
PORT = 27017
REPLICA_SET = "pleiad"


class Failure(Exception):
    """A reason for users why a command cannot do its work, at least not yet."""


ERRORS = (Failure, PyMongoError, OSError, subprocess.SubprocessError)


@dataclass(frozen=True)
class Node:
    address: str
    servers: list[str]
    oplog_mb: int
    slow_ms: int
    parameters: dict[str, str]


def this() -> Node:
    """Reads the node's file again, because the list of servers changes."""
    return Node(**json.loads((CONFIG / "node.json").read_text()))


def host_of(address: str) -> str:
    return f"{address}:{PORT}"


def address_of(host: str) -> str:
    return host.rpartition(":")[0]


def connect(address: str = "localhost", seconds: int = 30, log_in: bool = True) -> Client:
    """Logs in to one member as the members do, which works whatever accounts the data has."""
    key = (CONFIG / "keys").read_text().split('"')[1]

    return MongoClient(
        host_of(address),
        directConnection=True,
        username="__system" if log_in else None,
        password=key if log_in else None,
        authSource="local",
        tlsCAFile=str(CONFIG / "tls/ca.pem"),
        connectTimeoutMS=3000,
        serverSelectionTimeoutMS=3000,
        socketTimeoutMS=seconds * 1000,
        serverMonitoringMode="poll",
        retryWrites=False,
    )


def retry(seconds: float, attempt: Callable[[], T]) -> T:
    """Repeats a function until it succeeds, or raises its last error."""
    deadline = time.monotonic() + seconds

    while True:
        try:
            return attempt()
        except ERRORS:
            if time.monotonic() > deadline:
                raise
        time.sleep(0.5)


def forever(seconds: float, work: Callable[[Client], None]) -> NoReturn:
    """Repeats a function over a lasting connection. After an error, it connects with the latest key and CAs."""
    reported = ""

    while True:
        try:
            with connect() as client:
                while True:
                    work(client)
                    reported = ""
                    time.sleep(seconds)
        except ERRORS as error:
            if explain(error) != reported:
                reported = explain(error)
                print(reported, file=sys.stderr)
        time.sleep(1)


def explain(error: BaseException) -> str:
    """Leaves out the driver's long description of its state."""
    return str(error).split(", full error:")[0].split(" (configured timeouts")[0]


def systemctl(*arguments: str) -> None:
    subprocess.run(["systemctl", *arguments], check=True, timeout=300)


def answers() -> None:
    with connect() as client:
        client.admin.command("ping")
