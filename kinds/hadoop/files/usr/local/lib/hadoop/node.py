"""What all commands know about their node."""

import fcntl
import json
import os
import shutil
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import NoReturn, TypeVar

T = TypeVar("T")

CONFIG = Path("/etc/hadoop")
RUN = Path("/run/hadoop")
DATA = Path("/data")

REALM = "HADOOP"


class Failure(Exception):
    """A reason for users why a command cannot do its work, at least not yet."""


ERRORS = (Failure, OSError, subprocess.SubprocessError)


@dataclass(frozen=True)
class Node:
    address: str
    role: str
    endpoint: str
    memory_mb: int
    disk_mb: int
    # The nodes that the cluster should have. Servers come with their zones.
    servers: dict[str, str]
    compute: list[str]
    # The nodes that it has, including those that will leave.
    working_servers: list[str]
    working_compute: list[str]
    parameters: dict[str, str]

    @property
    def all_compute(self) -> set[str]:
        return {*self.compute, *self.working_compute}


def this() -> Node:
    """Reads the node's file again, because the lists of nodes change."""
    return Node(**json.loads((CONFIG / "node.json").read_text()))


def slot() -> int | None:
    """Returns which of the three servers this is; see slots.py."""
    try:
        return int((DATA / "slot").read_text())
    except FileNotFoundError:
        return None


def publish(path: Path, content: str | bytes, group: str | None = None) -> bool:
    """Replaces a file at once, and reports whether it has changed. With a group, only that can read it."""
    data = content.encode() if isinstance(content, str) else content
    if path.exists() and path.read_bytes() == data:
        return False

    path.parent.mkdir(parents=True, exist_ok=True)
    draft = path.with_name(f".{path.name}.{os.getpid()}")
    draft.touch(0o640 if group else 0o644)
    shutil.chown(draft, group=group or "root")

    draft.write_bytes(data)
    draft.rename(path)
    return True


def install(draft: Path, target: Path) -> None:
    """Gives a file or a folder to HDFS. After a loss of power, the target is whole or missing."""
    run("chown", "-R", "hdfs:", draft)
    run("sync", "--file-system", draft)
    draft.rename(target)
    run("sync", "--file-system", target)


@contextmanager
def locked(name: str, wait: bool = True) -> Iterator[None]:
    RUN.mkdir(exist_ok=True)

    with open(os.open(RUN / f"{name}.lock", os.O_CREAT, 0o600)) as file:
        fcntl.flock(file, fcntl.LOCK_EX if wait else fcntl.LOCK_EX | fcntl.LOCK_NB)
        yield


def run(*command: str | Path, stdin: str = "", seconds: int = 300) -> str:
    """Returns the output of a program, and fails with the end of what it has printed."""
    result = subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=seconds, check=False)
    if result.returncode != 0:
        lines = [line for line in (result.stdout + result.stderr).splitlines() if not line.startswith("\t")]  # without Java's stack
        raise Failure(f"{command[0]} failed: {' '.join(lines)[-1500:]}")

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
        time.sleep(1)


def require(condition: object, problem: str) -> None:
    if not condition:
        raise Failure(problem)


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
