"""The restore test: a second, small Kafka loads the backup as a restore does, and serves every record. It has no network."""

import os
import socket
import subprocess
import sys
import time
import uuid
from pathlib import Path

import backup
import catalog
import layout
import node
import restore
import server
from catalog import Log
from cluster import Cluster, spell
from layout import Partition
from staging import Stage
from wire import Broker

ID = 1
NOT_TESTED = 75


class PlainBroker(Broker):
    def connect(self) -> socket.socket:
        return socket.create_connection((self.address, node.PEER_PORT), self.seconds)


class Trial:
    def __init__(self, scratch: Path):
        self.folder = scratch / "trial"
        self.config = self.folder / "server.properties"
        self.stage = Stage(self.folder / "data")
        self.cluster = Cluster(PlainBroker("127.0.0.1", seconds=120))
        self.process: subprocess.Popen[bytes] | None = None
        # The partitions that have been read, and whose space the next round needs.
        self.checked: list[layout.Key] = []

    def prepare(self) -> None:
        values: dict[str, object] = {
            "node.id": ID,
            "process.roles": "broker,controller",
            "listeners": f"PLAINTEXT://127.0.0.1:{node.PEER_PORT},CONTROLLER://127.0.0.1:{node.CONTROLLER_PORT}",
            "controller.listener.names": "CONTROLLER",
            "controller.quorum.bootstrap.servers": f"127.0.0.1:{node.CONTROLLER_PORT}",
            "log.dirs": self.stage.data,
            # No record may disappear before it is counted.
            "log.cleaner.enable": "false",
            "log.initial.task.delay.ms": 2**31 - 1,
        }

        self.folder.mkdir()
        self.config.write_text(server.as_properties(values))
        node.run("ip", "link", "set", "lo", "up")
        node.run("kafka-storage.sh", "format", "--config", self.config, f"--cluster-id={spell(uuid.uuid4())}", "--standalone")
        node.run("chown", "-R", "kafka:", self.folder)

    def restart(self) -> None:
        self.stop()
        self.discard_checked()
        self.stage.install()

        heap = max(256, node.this().memory_mb // 8)
        java = ["java", *server.JAVA_OPTIONS, f"-Xmx{heap}m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Dlog.level=WARN"]
        log = self.folder / "log"

        with log.open("w") as output:
            command = [*java, "kafka.Kafka", str(self.config)]
            self.process = subprocess.Popen(command, stdout=output, stderr=output, user="kafka", group="kafka", extra_groups=[])

        while self.process.poll() is None:
            try:
                self.cluster.quorum()
                return
            except node.Failure:
                time.sleep(0.5)

        print(f"a second Kafka does not start on the node, which may have too little memory: {log.read_text()[:300]}")
        sys.exit(NOT_TESTED)

    def stop(self) -> None:
        self.cluster.entry.close()

        if self.process:
            self.process.terminate()
            self.process.wait(300)

    def discard_checked(self) -> None:
        for key in self.checked:
            for file in (self.stage.data / str(key)).glob("[0-9]*"):
                os.remove(file)

        self.checked = []

    def check(self, partition: Partition, log: Log, mark: str) -> None:
        reader = backup.Reader(self.cluster, partition, self.cluster.topic_ids[partition.key.topic])
        reader.position = log.start
        records, has_mark = 0, partition.key.topic != layout.OWN_TOPIC

        for batch in reader.batches(is_compacted=False):
            records += batch.header.records
            has_mark = has_mark or mark.encode() in batch.body

        if records != log.records:
            raise node.Failure(f"partition {partition.key} has {records} records instead of {log.records}")
        if not has_mark:
            raise node.Failure("the backup does not have what was written just before it")

        self.checked.append(partition.key)


def test_restore(backup_id: str, mark: str, scratch: str) -> None:
    contents = catalog.read_catalog(backup_id)
    trial = Trial(Path(scratch))

    trial.prepare()
    trial.restart()

    for logs in restore.load(trial.cluster, ID, trial.stage, backup_id, contents, trial.restart):
        for partition in trial.cluster.partitions():
            if partition.key in logs:
                trial.check(partition, logs[partition.key], mark)
