"""Tests a backup: it loads each file into a second, small HDFS, reads it back, and deletes it."""

import hashlib
import subprocess
import tarfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import IO

import daemons
import node
from hdfs import Hdfs
from properties import Properties
from restore import Backup, Loader, chunks, path_of

from web import Web

# One disk cannot hold every file. The checksums of the backup cover the rest of a larger one.
LARGEST = 64 << 20


class TrialLoader(Loader):
    def create(self, member: tarfile.TarInfo, content: IO[bytes]) -> None:
        size, written = min(member.size, LARGEST), hashlib.sha256()

        def hashed() -> Iterator[bytes]:
            for chunk in chunks(content, size):
                written.update(chunk)
                yield chunk

        self.hdfs.create(path_of(member), size, hashed())

        with self.hdfs.open(path_of(member)) as stored:
            node.require(hashlib.sha256(stored.read()).digest() == written.digest(), f"{path_of(member)} differs from the backup")

    def describe(self, member: tarfile.TarInfo) -> None:
        super().describe(member)
        self.hdfs.delete(path_of(member))


def test_restore(id: str, mark: str, scratch: str) -> None:
    backup = Backup(id)

    with small_hdfs(Path(scratch)) as hdfs:
        loader = TrialLoader(hdfs)
        for member, content in backup:
            loader.add(member, content)
        loader.finish()

    node.require(not mark or not backup.marks or mark in backup.marks, "the backup does not have the mark that was written before it")


def settings(folder: Path) -> Properties:
    return {
        "dfs.namenode.name.dir": f"file://{folder}/names",
        "dfs.datanode.data.dir": f"file://{folder}/blocks",
        "dfs.datanode.hostname": "127.0.0.1",
        "dfs.namenode.datanode.registration.ip-hostname-check": "false",
        "dfs.replication": 1,
        "dfs.blocksize": 16 << 20,
        "dfs.heartbeat.interval": 1,
        "dfs.namenode.redundancy.interval.seconds": 1,
        "dfs.namenode.num.extra.edits.retained": 0,
    }


@contextmanager
def small_hdfs(folder: Path) -> Iterator[Hdfs]:
    """Needs no Kerberos, because the test has a network of its own."""
    node.run("ip", "link", "set", "lo", "up")

    daemons.write_xml(folder / "core-site.xml", {"fs.defaultFS": "hdfs://127.0.0.1:8020"})
    daemons.write_xml(folder / "hdfs-site.xml", settings(folder))
    node.publish(folder / "hosts", f"127.0.0.1 localhost {node.run('hostname')}\n")

    hdfs = ["env", f"HADOOP_CONF_DIR={folder}", f"HADOOP_OPTS=-Xmx192m -Djdk.net.hosts.file={folder}/hosts", "hdfs"]
    node.run(*hdfs, "namenode", "-format", "-nonInteractive")

    running = [
        subprocess.Popen([*hdfs, daemon], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) for daemon in ("namenode", "datanode")
    ]
    try:
        client = Hdfs(Web("127.0.0.1", 9870, user=None, seconds=120))
        node.retry(300, lambda: client.create("/started", 1, [b"\n"]))
        yield client
    finally:
        for process in running:
            process.kill()
            process.wait()
