"""What all commands know about their node."""

import json
import os
import shutil
import ssl
import subprocess
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import NoReturn, TypeVar

T = TypeVar("T")

CONFIG = Path("/etc/kafka")
RUN = Path("/run/kafka")
DATA = Path("/data/kafka")
SPACE = Path("/run/kafka-space")

PEER_PORT = 9094
CONTROLLER_PORT = 9095


class Failure(Exception):
    """A reason for users why a command cannot do its work, at least not yet."""


ERRORS = (Failure, OSError, subprocess.SubprocessError)


@dataclass(frozen=True)
class Node:
    address: str
    is_server: bool
    zone: str
    memory_mb: int
    disk_mb: int
    # The nodes that the cluster should have.
    servers: list[str]
    workers: list[str]
    # The nodes that it has, including those that will leave.
    working_servers: list[str]
    working_workers: list[str]
    retention_hours: int
    sync: bool
    parameters: dict[str, str]

    @property
    def wanted(self) -> list[str]:
        return self.servers + self.workers

    @property
    def known(self) -> set[str]:
        return {*self.wanted, *self.working_servers, *self.working_workers}


@dataclass(frozen=True)
class Identity:
    """What a formatted data disk says about its broker."""

    id: int
    cluster: str
    directory: str


def this() -> Node:
    """Reads the node's file again, because the lists of nodes change."""
    return Node(**json.loads((CONFIG / "node.json").read_text()))


def identity() -> Identity:
    stored = read_properties(DATA / "meta.properties")
    return Identity(int(stored["node.id"]), stored["cluster.id"], stored["directory.id"])


def is_full() -> bool:
    return SPACE.exists() and SPACE.read_text().strip() in ("full", "critical")


def read_properties(path: Path) -> dict[str, str]:
    return dict(line.split("=", 1) for line in path.read_text().splitlines() if "=" in line)


def publish(name: str, text: str) -> None:
    """Replaces a file in /run/kafka, which Kafka can read but not change."""
    RUN.mkdir(0o750, exist_ok=True)
    shutil.chown(RUN, group="kafka")

    draft = RUN / f".{name}.{os.getpid()}"
    draft.write_text(text)
    draft.rename(RUN / name)


def peer_context(purpose: ssl.Purpose = ssl.Purpose.SERVER_AUTH) -> ssl.SSLContext:
    """Returns the TLS settings with which only nodes of this cluster can talk to each other."""
    context = ssl.create_default_context(purpose, cafile=CONFIG / "peers/ca.pem")
    context.verify_mode = ssl.CERT_REQUIRED
    context.load_cert_chain(CONFIG / "peers/cert.pem", CONFIG / "peers/key.pem")
    return context


def run(*command: str | Path, seconds: int = 300) -> str:
    """Returns the output of a program, and fails with the start of what it has printed."""
    result = subprocess.run(command, capture_output=True, text=True, timeout=seconds, check=False)
    if result.returncode != 0:
        raise Failure(f"{command[0]} failed: {(result.stdout + result.stderr).strip()[:500]}")

    return result.stdout.strip()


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


def await_true(seconds: float, condition: Callable[[], object], problem: str) -> None:
    def attempt() -> None:
        if not condition():
            raise Failure(problem)

    retry(seconds, attempt)


def forever(seconds: float, work: Callable[[], None]) -> NoReturn:
    """Repeats a function, and logs each error that differs from the last."""
    reported = ""

    while True:
        try:
            work()
            reported = ""
        except ERRORS as error:
            if str(error) != reported:
                reported = str(error)
                print(reported, file=sys.stderr)
        time.sleep(seconds)
