"""Starts the jobs that hadoop-watch does in the background."""

import os
import threading
import traceback
from collections.abc import Callable
from functools import partial

import backup
import growth
import health
import journal
import node
import peers
from keeper import Keeper
from prompter import Prompter


def watch() -> None:
    role = node.this().role
    jobs: list[Callable[[], None]] = []

    def every(seconds: float, work: Callable[[], None]) -> None:
        jobs.append(partial(node.forever, seconds, work))

    if role == "compute":
        every(2, health.ComputeWatch().update)
    else:
        every(1, peers.Directory().update)
        every(2, health.StorageWatch().update)
        every(10, growth.update)

    if role == "server":
        election, keeper = health.Election(), Keeper()
        jobs.append(peers.serve)
        every(1, election.watch_namenode)
        every(5, election.watch_zookeeper)
        every(2, partial(journal.tidy, peers.JOURNAL / "current"))
        every(3, keeper.update)
        every(10, Prompter().update)
        every(60, backup.tidy)

    threading.excepthook = give_up
    for job in jobs:
        threading.Thread(target=job).start()


def give_up(failure: threading.ExceptHookArgs) -> None:
    """Ends all threads, so that systemd starts them again."""
    traceback.print_exception(failure.exc_value)
    os._exit(1)
