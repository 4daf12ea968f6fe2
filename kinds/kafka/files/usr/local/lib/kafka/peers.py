"""Tells Kafka where its controllers are.

KRaft stores the voters' addresses in its own log, and changes them only with a quorum. A disk that moves to another node gets
another address, and after an undone deletion all do. So the voters have names, and each node asks the servers which one they are.
"""

import json
import socket
import socketserver
import ssl
import threading
import time
from contextlib import suppress
from dataclasses import asdict, dataclass
from typing import NoReturn

import node

PORT = 9096

# Kafka reads its list of servers only once, so that has names too.
SEEDS = [f"seed-{number}.kafka.internal" for number in range(5)]


@dataclass(frozen=True)
class Answer:
    id: int | None
    cluster: str | None
    is_full: bool


def name_of(id: int) -> str:
    return f"node-{id}.kafka.internal"


def ask(address: str) -> Answer:
    with (
        socket.create_connection((address, PORT), 2) as plain,
        node.peer_context().wrap_socket(plain, server_hostname=address) as connection,
    ):
        data = connection.recv(4096)

    if not data:
        raise ConnectionError(f"{address} has closed the connection")
    return Answer(**json.loads(data))


def own_answer() -> Answer:
    try:
        own = node.identity()
    except FileNotFoundError:
        return Answer(None, None, node.is_full())

    return Answer(own.id, own.cluster, node.is_full())


class Handler(socketserver.BaseRequestHandler):
    def handle(self) -> None:
        self.request.settimeout(2)

        with suppress(OSError), node.peer_context(ssl.Purpose.CLIENT_AUTH).wrap_socket(self.request, server_side=True) as connection:
            connection.sendall(json.dumps(asdict(own_answer())).encode())


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = True
    daemon_threads = True
    request_queue_size = 64


class Directory:
    """Keeps the file that Java reads in place of /etc/hosts."""

    def __init__(self) -> None:
        self.addresses: dict[int, str] = {}
        self.servers: list[str] = []
        self.unknown: set[str] = set()
        self.next_round = 0.0
        self.written = ""

    def update(self) -> None:
        this = node.this()
        servers = list(dict.fromkeys(this.servers + this.working_servers))

        if servers != self.servers or time.monotonic() > self.next_round:
            self.servers, self.unknown = servers, set(servers)
            self.next_round = time.monotonic() + 60

        for address in sorted(self.unknown):
            with suppress(OSError):
                self.learn(address, ask(address).id)

        lines = [f"127.0.0.1 localhost {socket.gethostname()}"]
        lines += [f"{servers[number % len(servers)]} {seed}" for number, seed in enumerate(SEEDS)]
        lines += [f"{address} {name_of(id)}" for id, address in self.addresses.items()]

        text = "\n".join(lines) + "\n"
        if text != self.written:
            node.publish("hosts", text)
            self.written = text

    def learn(self, address: str, id: int | None) -> None:
        # Kafka would keep a connection to the wrong voter.
        self.addresses = {other: at for other, at in self.addresses.items() if at != address or other == id}

        if id is not None:
            self.addresses[id] = address
            self.unknown.remove(address)


def serve() -> NoReturn:
    with Server(("", PORT), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        node.forever(1, Directory().update)
