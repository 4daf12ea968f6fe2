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

PASSWD = Path("/var/lib/extrausers/passwd")
CACHES = Path("/var/lib/nodemanager/local/usercache")

GROUPS = {"writer": 19001, "reader": 19002}
NUMBERS = range(20000, 60000)

# How long Hadoop remembers a user's groups. If it then finds none, it keeps them ten times as long.
CACHE_SECONDS = 3

# So a revoked login first gets a group without rights, for this long at least.
NO_GROUP = 65534
REVOKED_SECONDS = 20 * CACHE_SECONDS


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


@dataclass(frozen=True)
class Account:
    id: int
    group: int
    # The time at which it was revoked, or 0.
    revoked: int = 0


def read() -> dict[str, Account]:
    rows = [line.split(":") for line in PASSWD.read_text().splitlines()] if PASSWD.exists() else []
    return {name: Account(int(id), int(group), int(revoked)) for name, _, id, group, revoked, *_ in rows}


def decide(known: dict[str, Account], roles: dict[str, str], now: int) -> dict[str, Account]:
    gone = {name: Account(a.id, NO_GROUP, a.revoked or now) for name, a in known.items() if name not in roles}
    gone = {name: a for name, a in gone.items() if now < a.revoked + REVOKED_SECONDS}

    numbers = number([*gone, *roles], {name: a.id for name, a in known.items()})
    return gone | {name: Account(numbers[name], GROUPS[role]) for name, role in roles.items()}


def update() -> None:
    known = read()
    wanted = decide(known, {user.name: user.role for user in users()}, int(time.time()))

    revoked = [name for name, a in wanted.items() if a.revoked and not known[name].revoked]
    lines = [f"{name}:x:{a.id}:{a.group}:{a.revoked}:/nonexistent:/usr/sbin/nologin\n" for name, a in wanted.items()]

    node.publish(PASSWD.with_name("group"), "".join(f"{role}s:x:{id}:\n" for role, id in GROUPS.items()))
    node.publish(PASSWD, "".join(lines))

    for name in revoked:
        subprocess.run(["pkill", "--signal", "KILL", "--uid", str(known[name].id)], check=False)
        shutil.rmtree(CACHES / name, ignore_errors=True)

    if revoked:
        time.sleep(CACHE_SECONDS)
