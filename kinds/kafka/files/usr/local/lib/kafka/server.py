"""The node's Kafka as a process: its configuration, its disk, its start, and its tools."""

import os
import shutil
import time
from collections.abc import Mapping
from pathlib import Path

import layout
import node
import peers
import staging
from cluster import Cluster
from node import CONFIG, DATA, RUN, Node

LIBRARIES = Path("/opt/kafka/libs")
SUPERUSER = "pleiad-node"

JAVA_OPTIONS = [
    "-cp",
    ":".join(str(jar) for jar in sorted(LIBRARIES.glob("*.jar"))),
    "-XX:+ExitOnOutOfMemoryError",
    "-XX:+PerfDisableSharedMem",
    "--enable-native-access=ALL-UNNAMED",
    "--sun-misc-unsafe-memory-access=allow",
    "-Djava.net.preferIPv4Stack=true",
    f"-Dlog4j2.configurationFile={CONFIG}/log4j2.properties",
]

# The nodes' certificates are the default. Clients get other ones, which Kafka reads again when these settings are stored.
PEER_TLS = {
    "ssl.keystore.type": "PEM",
    "ssl.keystore.location": f"{RUN}/peers.pem",
    "ssl.truststore.type": "PEM",
    "ssl.truststore.location": f"{RUN}/peers-ca.pem",
}
CLIENT_TLS = {
    "listener.name.logins.ssl.keystore.location": f"{RUN}/clients.pem",
    "listener.name.people.ssl.keystore.location": f"{RUN}/clients.pem",
    "listener.name.people.ssl.truststore.location": f"{CONFIG}/users-ca.pem",
}

SECURITY = {
    "listener.security.protocol.map": "LOGINS:SASL_SSL,PEOPLE:SSL,PEERS:SSL,CONTROLLER:SSL",
    "inter.broker.listener.name": "PEERS",
    "controller.listener.names": "CONTROLLER",
    "ssl.client.auth": "required",
    "listener.name.peers.ssl.principal.mapping.rules": f"RULE:^.*$/{SUPERUSER}/",
    "listener.name.controller.ssl.principal.mapping.rules": f"RULE:^.*$/{SUPERUSER}/",
    "listener.name.people.ssl.principal.mapping.rules": "RULE:^CN=(pleiad-(reader|writer))(,.*)?$/$1/",
    # A certificate cannot have the name of a voter, which comes with the disk. Only nodes have one from this CA.
    "listener.name.controller.ssl.endpoint.identification.algorithm": "",
    "sasl.enabled.mechanisms": "SCRAM-SHA-512",
    "listener.name.logins.scram-sha-512.sasl.jaas.config": "org.apache.kafka.common.security.scram.ScramLoginModule required;",
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": f"User:{SUPERUSER}",
}


def release() -> str:
    """Returns "4.4" for Kafka 4.4.1."""
    version = next(LIBRARIES.glob("kafka-clients-*.jar")).stem.removeprefix("kafka-clients-")
    return version.rpartition(".")[0]


def as_properties(values: Mapping[str, object]) -> str:
    return "".join(f"{name}={value}\n" for name, value in values.items())


def heap_mb(this: Node) -> int:
    """Kafka reads through the kernel's cache, which gets the rest of the memory."""
    return min(this.memory_mb // 3, 6144)


def sizing(this: Node) -> list[str]:
    """On the smallest nodes, Java's optimizing compiler would take more CPU time after a start than all the rest."""
    options = ["-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"] if this.memory_mb < 2048 else ["-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20"]
    return [f"-Xmx{heap_mb(this)}m", *options]


def replication(copies: int) -> dict[str, int]:
    """A partition with a single copy takes writes regardless of these minimums."""
    return {
        "default.replication.factor": copies,
        "offsets.topic.replication.factor": copies,
        "transaction.state.log.replication.factor": copies,
        "share.coordinator.state.topic.replication.factor": copies,
        "min.insync.replicas": 2,
        "transaction.state.log.min.isr": 2,
        "share.coordinator.state.topic.min.isr": 2,
    }


def properties(this: Node, id: int, directory: Path) -> str:
    ports = {"LOGINS": 9092, "PEOPLE": 9093, "PEERS": node.PEER_PORT}
    listeners = [f"{name}://:{port}" for name, port in ports.items()]
    advertised = [f"{name}://{this.address}:{port}" for name, port in ports.items()]

    if this.is_server:
        listeners.append(f"CONTROLLER://:{node.CONTROLLER_PORT}")
        advertised.append(f"CONTROLLER://{peers.name_of(id)}:{node.CONTROLLER_PORT}")

    values: dict[str, object] = {name: {"yes": "true", "no": "false"}.get(value, value) for name, value in this.parameters.items()}
    values |= SECURITY | PEER_TLS | CLIENT_TLS
    values |= replication(layout.copies_for(len(this.wanted)))
    values |= {
        "node.id": id,
        "process.roles": "broker,controller" if this.is_server else "broker",
        "listeners": ",".join(listeners),
        "advertised.listeners": ",".join(advertised),
        "controller.quorum.bootstrap.servers": ",".join(f"{seed}:{node.CONTROLLER_PORT}" for seed in peers.SEEDS),
        "initial.broker.registration.timeout.ms": 3_600_000,  # it waits for a quorum, instead of starting over each minute
        "log.dirs": directory,
        # Kafka's 50 partitions for each of these suit hundreds of brokers, and slow down the starts and resizes of a few.
        "offsets.topic.num.partitions": 16,
        "transaction.state.log.num.partitions": 16,
        "share.coordinator.state.topic.num.partitions": 16,
        "log.retention.hours": this.retention_hours or -1,
        "log.cleaner.dedupe.buffer.size": heap_mb(this) // 16 << 20,
        "log.segment.delete.delay.ms": 10_000,  # a deletion soon frees a full disk
    }

    if this.zone:
        values["broker.rack"] = this.zone
    if this.sync:
        values["log.flush.interval.messages"] = 1

    return as_properties(values)


def publish_keystore(name: str, directory: Path) -> None:
    node.publish(name, (directory / "key.pem").read_text() + (directory / "cert.pem").read_text())


def configure() -> None:
    """Runs before each start."""
    this = node.this()

    for name in ("state", "answered", "caught-up"):
        (RUN / name).unlink(missing_ok=True)

    publish_keystore("clients.pem", CONFIG / "tls")
    publish_keystore("peers.pem", CONFIG / "peers")
    node.publish("peers-ca.pem", (CONFIG / "peers/ca.pem").read_text())

    server = properties(this, node.identity().id, DATA)
    node.publish("server.properties", server)
    node.publish("admin.properties", as_properties({"security.protocol": "SSL"} | PEER_TLS))
    node.publish("voter.properties", server + "security.protocol=SSL\n")

    names = [f"-Djdk.net.hosts.file={RUN}/hosts", "-Dsun.net.inetaddr.ttl=1", "-Dsun.net.inetaddr.negative.ttl=0"]
    node.publish("jvm.options", "\n".join([*JAVA_OPTIONS, *names, *sizing(this)]))

    staging.Stage(DATA).install()


def format_disk(id: int, cluster: str, is_founder: bool) -> None:
    """Makes the data directory, which exists only once it is whole."""
    this = node.this()
    draft = DATA.with_suffix(".new")
    shutil.rmtree(draft, ignore_errors=True)

    node.publish("format.properties", properties(this, id, draft))
    quorum = "--standalone" if is_founder else "--no-initial-controllers"
    node.run("kafka-storage.sh", "format", "--config", RUN / "format.properties", f"--cluster-id={cluster}", quorum)
    node.run("chown", "-R", "kafka:", draft)

    os.sync()
    draft.rename(DATA)
    os.sync()


def start(verb: str = "start") -> None:
    """Waits until the broker answers, which takes a quorum and the recovery of its logs. It fails if Kafka exits."""
    node.run("systemctl", verb, "kafka")
    started = main_process()
    cluster = Cluster()

    while main_process() == started != "0":
        try:
            cluster.voters()
            return
        except node.Failure:
            time.sleep(0.5)

    raise node.Failure("Kafka has stopped while it was starting")


def restart() -> None:
    start("restart")


def main_process() -> str:
    return node.run("systemctl", "show", "--property", "MainPID", "--value", "kafka")


def follow_size(cluster: Cluster) -> None:
    """Restarts the controller after a resize has changed the copies that a new topic gets by default. Only a start sets them."""
    nodes = len(node.this().wanted)
    running = node.read_properties(RUN / "server.properties")["default.replication.factor"]

    if int(running) != layout.copies_for(nodes) and len(cluster.members()) == nodes:
        restart()
        node.await_true(3600, (RUN / "caught-up").exists, "the broker has not caught up after its restart")


def connection(config: str = "admin.properties") -> list[str]:
    """Returns the options with which one of Kafka's tools manages the cluster."""
    return ["--bootstrap-server", f"{node.this().address}:{node.PEER_PORT}", "--command-config", str(RUN / config)]
