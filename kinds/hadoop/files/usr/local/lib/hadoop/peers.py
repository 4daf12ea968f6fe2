"""Lets the nodes ask each server what its disk has, and keeps the file that Java reads in place of /etc/hosts."""

import json
import socket
import socketserver
import ssl
import time
from contextlib import suppress
from dataclasses import asdict, dataclass

import node
import slots
from node import CONFIG, DATA, RUN

PORT = 8490

JOURNAL = DATA / "journal/hadoop"


@dataclass(frozen=True)
class Answer:
    slot: int | None
    # The journal's file VERSION, which names the file system.
    version: str | None
    has_blocks: bool


def context(purpose: ssl.Purpose = ssl.Purpose.SERVER_AUTH) -> ssl.SSLContext:
    """Returns the TLS settings with which only the nodes that keep data can talk to each other."""
    settings = ssl.create_default_context(purpose, cafile=CONFIG / "peers/ca.pem")
    settings.verify_mode = ssl.CERT_REQUIRED
    settings.load_cert_chain(CONFIG / "peers/cert.pem", CONFIG / "peers/key.pem")
    return settings


def exchange(address: str, port: int, question: bytes = b"") -> bytes:
    with socket.create_connection((address, port), 3) as plain, context().wrap_socket(plain, server_hostname=address) as connection:
        connection.sendall(question)
        answer = connection.recv(4096)

    if not answer:
        raise ConnectionError(f"{address} has closed the connection")
    return answer


def ask(address: str) -> Answer:
    try:
        return Answer(**json.loads(exchange(address, PORT)))
    except OSError as error:
        raise node.Failure(f"the server {address} does not answer: {error}") from error


def own_answer() -> Answer:
    version = JOURNAL / "current/VERSION"
    return Answer(node.slot(), version.read_text() if version.exists() else None, (DATA / "blocks/current").exists())


class Handler(socketserver.BaseRequestHandler):
    def handle(self) -> None:
        self.request.settimeout(3)

        with suppress(OSError), context(ssl.Purpose.CLIENT_AUTH).wrap_socket(self.request, server_side=True) as connection:
            connection.sendall(json.dumps(asdict(own_answer())).encode())


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = True
    daemon_threads = True
    request_queue_size = 64


def serve() -> None:
    with Server(("", PORT), Handler) as server:
        server.serve_forever()


def addresses() -> dict[int, str]:
    """Returns the servers that the directory has found, by slot."""
    try:
        return {int(slot): address for slot, address in json.loads((RUN / "servers.json").read_text()).items()}
    except FileNotFoundError:
        return {}


class Directory:
    def __init__(self) -> None:
        self.servers: list[str] = []
        self.unknown: set[str] = set()
        self.next_round = 0.0

    def update(self) -> None:
        this = node.this()
        servers = list(dict.fromkeys([*this.servers, *this.working_servers]))

        if servers != self.servers or time.monotonic() > self.next_round:
            self.servers, self.unknown = servers, set(servers)
            self.next_round = time.monotonic() + 60

        found = addresses()
        for address in sorted(self.unknown):
            with suppress(node.Failure):
                found = slots.learn(found, address, ask(address).slot)
                self.unknown -= {address} & set(found.values())

        node.publish(RUN / "hosts", f"{slots.hosts(found)}{this.address} {socket.gethostname()}\n127.0.0.1 localhost\n")
        node.publish(RUN / "servers.json", json.dumps(found, sort_keys=True))
