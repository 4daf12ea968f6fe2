"""Gives people and logins Unix accounts. Hadoop takes their groups from those, and YARN runs their jobs under them."""

import json
import shutil
import subprocess
import time
import zlib
from dataclasses import dataclass
from pathlib import Path

import node
from node import CONFIG

FOLDER = Path("/var/lib/extrausers")
CACHES = Path("/var/lib/nodemanager/local/usercache")

GROUPS = {"writer": 19001, "reader": 19002}
NUMBERS = range(20000, 60000)

# How long Hadoop remembers a user's groups.
CACHE_SECONDS = 3


@dataclass(frozen=True)
class User:
    principal: str
    role: str
    password: str

    @property
    def name(self) -> str:
        return self.principal.split("/")[0]


def users() -> list[User]:
    return [User(**fields) for fields in json.loads((CONFIG / "users.json").read_text())]


def number(names: list[str], known: dict[str, int]) -> dict[str, int]:
    """Keeps the known numbers. A new one depends on the name, so that it seldom inherits the files of a revoked login."""
    numbers = {name: known[name] for name in names if name in known}

    for name in names:
        place = zlib.crc32(name.encode())
        while name not in numbers:
            if (candidate := NUMBERS[place % len(NUMBERS)]) not in numbers.values():
                numbers[name] = candidate
            place += 1

    return numbers


def update() -> None:
    passwd = FOLDER / "passwd"
    lines = passwd.read_text().splitlines() if passwd.exists() else []
    known = {line.split(":")[0]: int(line.split(":")[2]) for line in lines if line.count(":") == 6}

    roles = {user.name: user.role for user in users()}
    numbers = number(list(roles), known)

    node.publish(FOLDER / "group", "".join(f"{role}s:x:{id}:\n" for role, id in GROUPS.items()))
    node.publish(passwd, "".join(f"{name}:x:{id}:{GROUPS[roles[name]]}::/nonexistent:/usr/sbin/nologin\n" for name, id in numbers.items()))

    revoked = known.keys() - numbers.keys()
    for name in revoked:
        subprocess.run(["pkill", "--signal", "KILL", "--uid", str(known[name])], check=False)
        shutil.rmtree(CACHES / name, ignore_errors=True)

    if revoked:
        time.sleep(CACHE_SECONDS)
