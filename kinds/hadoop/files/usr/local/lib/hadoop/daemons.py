"""Writes the files that the daemons read into /run/hadoop."""

import hashlib
import shutil
import socket
from pathlib import Path
from tempfile import TemporaryDirectory
from xml.etree import ElementTree

import accounts
import kerberos
import node
import peers
import properties
from node import CONFIG, DATA, RUN, Node
from properties import STORE_PASSWORD, Properties

YARN = ("resourcemanager", "historyserver", "nodemanager")


def reload() -> None:
    """Brings keys, certificates and accounts up to date. The daemons notice that by themselves."""
    with node.locked("reload"):
        kerberos.write_keytabs()
        write_stores()
        accounts.update()

        if node.this().role == "server":
            kerberos.update_database()


def write_stores() -> None:
    tls = CONFIG / "tls"
    digest = hashlib.sha256((tls / "ca.pem").read_bytes() + (tls / "cert.pem").read_bytes()).hexdigest()

    stamp = RUN / "stores.sha256"
    if stamp.exists() and stamp.read_text() == digest:
        return

    node.publish(RUN / "keystore.p12", export("-in", tls / "cert.pem", "-inkey", tls / "key.pem"), "hadoop")
    node.publish(RUN / "truststore.p12", export("-in", tls / "ca.pem", "-nokeys", "-jdktrust", "anyExtendedKeyUsage"))
    node.publish(stamp, digest)


def export(*options: str | Path) -> bytes:
    with TemporaryDirectory(dir=RUN) as folder:
        node.run("openssl", "pkcs12", "-export", *options, "-passout", f"pass:{STORE_PASSWORD}", "-out", f"{folder}/store")
        return Path(folder, "store").read_bytes()


def configure(daemon: str) -> None:
    """Runs before each start of a daemon."""
    reload()
    this = node.this()
    user = "yarn" if daemon in YARN else "hdfs"

    with node.locked("reload"):
        write_sites(this, user)
        node.publish(RUN / f"{daemon}.env", environment(this, daemon, user))
        (RUN / "leaving").touch()

        if daemon in ("zookeeper", "zkfc"):
            key = node.run("openssl", "pkey", "-in", CONFIG / "peers/key.pem")
            node.publish(RUN / "peer.pem", f"{key}\n{(CONFIG / 'peers/cert.pem').read_text()}", "hdfs")

    if this.role == "compute":
        name_by_address(this)
    else:
        node.retry(80, lambda: node.require(knows_itself(this), "hadoop-watch has not looked for the servers yet"))
    if daemon == "datanode":
        node.publish(RUN / "capacity", str(properties.capacity(this)))
    if daemon == "zookeeper":
        prepare_zookeeper(this)


def name_by_address(this: Node) -> None:
    """YARN and its jobs give others the node's canonical name. No DNS has that name, so this makes it the address."""
    hosts, line = Path("/etc/hosts"), f"{this.address} {this.address} {socket.gethostname()}\n"
    node.publish(hosts, line + hosts.read_text().replace(line, ""))


def knows_itself(this: Node) -> bool:
    return this.address in peers.addresses().values() if this.role == "server" else (RUN / "hosts").exists()


def write_sites(this: Node, user: str) -> None:
    folder = RUN / user
    own = {
        "core": properties.core(user) | this.parameters,
        "hdfs": properties.hdfs(this, node.slot()) | this.parameters if user == "hdfs" else {},
        "yarn": properties.yarn(this) | this.parameters,
        "mapred": properties.yarn(this),
    }

    for name, settings in own.items():
        clients = ElementTree.parse(CONFIG / f"conf/{name}-site.xml").iterfind("property")
        write_xml(folder / f"{name}-site.xml", {p.findtext("name", ""): p.findtext("value", "") for p in clients} | settings)

    write_xml(folder / "ssl-server.xml", properties.tls())
    write_xml(folder / "capacity-scheduler.xml", properties.scheduler())


def write_xml(path: Path, settings: Properties) -> None:
    root = ElementTree.Element("configuration")
    for name, value in settings.items():
        entry = ElementTree.SubElement(root, "property")
        ElementTree.SubElement(entry, "name").text = name
        ElementTree.SubElement(entry, "value").text = str(value)

    ElementTree.indent(root)
    node.publish(path, ElementTree.tostring(root))


def environment(this: Node, daemon: str, user: str) -> str:
    heap = properties.heap_mb(this, daemon)
    options = ["-Dlevel=INFO", "-Xms32m", f"-Xmx{heap}m", "-XX:+ExitOnOutOfMemoryError", "-XX:+PerfDisableSharedMem"]

    if this.role != "compute":
        options += [f"-Djdk.net.hosts.file={RUN}/hosts", "-Dsun.net.inetaddr.ttl=2"]
    if daemon in ("zookeeper", "zkfc"):
        options += zookeeper_options()

    variables = {
        "HADOOP_CONF_DIR": RUN / user,
        "HADOOP_TUNING": tuning(this, daemon),
        "HADOOP_OPTS": " ".join(options),
        "HADOOP_HOME": "/opt/hadoop",
        "HADOOP_COMMON_HOME": "/opt/hadoop",
        "JAVA_HOME": "/opt/hadoop/java",
        "MALLOC_ARENA_MAX": 4,
    }
    return "".join(f"{name}={value}\n" for name, value in variables.items())


def tuning(this: Node, daemon: str) -> str:
    """Java's defaults repay their second compiler and their threads only in a busy process on a large node."""
    if daemon in ("namenode", "datanode", "resourcemanager") and this.memory_mb > 2048:
        return "-XX:+UseG1GC"
    if daemon == "datanode":
        return "-XX:+UseSerialGC"  # only the second compiler uses the processor's AES

    return "-XX:+UseSerialGC -XX:TieredStopAtLevel=1"


def zookeeper_options() -> list[str]:
    options = ["client.secure=true", "sasl.client=false", "clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty"]
    for side in ("ssl", "ssl.quorum"):
        options += [f"{side}.keyStore.location={RUN}/peer.pem", f"{side}.trustStore.location={CONFIG}/peers/ca.pem"]

    return [f"-Dzookeeper.{option}" for option in options]


def prepare_zookeeper(this: Node) -> None:
    node.publish(RUN / "zoo.cfg", "".join(f"{name}={value}\n" for name, value in properties.zookeeper(this).items()))
    node.publish(DATA / "zookeeper/myid", f"{node.slot()}\n")
    shutil.chown(DATA / "zookeeper", "hdfs")
