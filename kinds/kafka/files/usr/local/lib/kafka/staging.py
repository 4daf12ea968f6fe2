"""Restored partitions on their way into a broker's data directory, which must not change while Kafka runs."""

import os
import shutil
from pathlib import Path

import node
from layout import Key

IDENTITY = "partition.metadata"


class Stage:
    def __init__(self, data: Path):
        self.data = data
        self.filling = data.with_suffix(".filling")
        self.ready = data.with_suffix(".ready")

    def add(self, key: Key, topic_id: str, name: str, content: bytes) -> None:
        folder = self.filling / str(key)
        folder.mkdir(parents=True, exist_ok=True)

        (folder / IDENTITY).write_text(f"version: 0\ntopic_id: {topic_id}")
        (folder / name).write_bytes(content)

    def seal(self) -> None:
        """Marks the partitions as whole, so that the next start installs them."""
        node.run("chown", "-R", "kafka:", self.filling)
        os.sync()
        self.filling.rename(self.ready)

    def install(self) -> None:
        """Replaces the empty partitions that the restore has created. A topic with another id is none of those."""
        for folder in self.ready.glob("*"):
            target = self.data / folder.name

            if identity_of(target) == identity_of(folder):
                shutil.rmtree(target)
                folder.rename(target)

        if self.ready.exists():
            shutil.rmtree(self.ready)
            os.sync()

    def clear(self) -> None:
        for folder in (self.filling, self.ready):
            shutil.rmtree(folder, ignore_errors=True)


def identity_of(folder: Path) -> list[str]:
    file = folder / IDENTITY
    return file.read_text().split() if file.exists() else []
