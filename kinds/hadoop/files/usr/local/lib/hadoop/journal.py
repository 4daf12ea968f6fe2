"""Keeps a JournalNode's files readable.

A JournalNode that has missed the end of a segment keeps it as "in progress". It then refuses to list its segments, because they overlap.
Once that has happened on two servers, no NameNode can start.
"""

import re
from pathlib import Path

SEGMENT = re.compile(r"edits_(inprogress_)?(\d+)(-\d+)?")


def abandoned(names: list[str]) -> list[str]:
    """Returns the open segments that have a successor or a finished twin. Most journals had all their edits before that was written."""
    segments = [(int(found[2]), not found[1], name) for name in names if (found := SEGMENT.fullmatch(name))]
    return [name for _, is_finished, name in sorted(segments)[:-1] if not is_finished]


def tidy(folder: Path) -> None:
    for name in abandoned([path.name for path in folder.glob("edits_*")]):
        (folder / name).unlink(missing_ok=True)
