"""Brings changes of the node's files and of its disk's level into a running Kafka."""

import fcntl
import hashlib
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import NoReturn

import accounts
import node
import peers
import server
from cluster import Cluster
from node import CONFIG, RUN


def reload() -> None:
    cluster = Cluster()
    node.retry(120, lambda: refresh(cluster))


def tend() -> NoReturn:
    """Also does what reload has left, because Kafka did not serve then."""
    cluster = Cluster()
    was_full, next_round = False, 0.0

    def work() -> None:
        nonlocal was_full, next_round
        is_full = node.is_full()
        if is_full == was_full and time.monotonic() < next_round:
            return

        guard_space(cluster, is_full)
        refresh(cluster)
        was_full, next_round = is_full, time.monotonic() + 10

    node.forever(0.5, work)


def refresh(cluster: Cluster) -> None:
    def renew() -> None:
        server.publish_keystore("clients.pem", CONFIG / "tls")
        cluster.configure_broker(node.identity().id, dict(server.CLIENT_TLS))

    with open("/run/kafka-upkeep.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)

        after_change("certificates", [CONFIG / "tls/cert.pem", CONFIG / "users-ca.pem"], cluster, renew)
        after_change("accounts", [CONFIG / "logins.json"], cluster, lambda: accounts.apply(cluster.entry))


def after_change(name: str, files: list[Path], cluster: Cluster, action: Callable[[], None]) -> None:
    """Runs an action once for each content of some files. A node with old files must not keep undoing what the others do."""
    checksum = hashlib.sha256(b"".join(file.read_bytes() for file in files)).hexdigest()

    applied = RUN / f"applied-{name}"
    if applied.exists() and applied.read_text() == checksum:
        return

    cluster.await_controller()
    action()
    cluster.await_controller()
    node.publish(applied.name, checksum)


def guard_space(cluster: Cluster, is_full: bool) -> None:
    """Refuses all writes while any disk is full. Kafka would crash on that disk, and soon on those of the other copies."""
    is_guarded = accounts.FULL <= accounts.rules(cluster.entry)

    if is_full and not is_guarded:
        accounts.create(cluster.entry, accounts.FULL)
    elif is_guarded and not is_full and not is_any_full():
        accounts.delete(cluster.entry, accounts.FULL)


def is_any_full() -> bool:
    for address in node.this().known:
        with suppress(OSError):
            if peers.ask(address).is_full:
                return True

    return False
