"""Plays an application with MongoDB's own driver. It runs the Python code in its first argument, with the others in args."""

import os
import sys
import time
from pathlib import Path

import pymongo
from pymongo.errors import PyMongoError


def connect(url=None, **options):
    if not url:
        options["tlsCertificateKeyFile"] = os.environ["MONGODB_CERT"]

    return pymongo.MongoClient(url or os.environ["MONGODB_URL"], tlsCAFile=os.environ["MONGODB_CA"], timeoutMS=30_000, **options)


def load(collection):
    """Writes numbered documents over one client until /running is deleted. /acknowledged gets the numbers that have succeeded."""
    running = Path("/running")
    acknowledged, failed, longest = [], 0, 0.0

    collection.insert_one({"_id": 0})
    running.touch()
    last = time.monotonic()

    while running.exists():
        number = len(acknowledged) + failed + 1
        try:
            collection.insert_one({"_id": number})
            acknowledged.append(number)
            longest, last = max(longest, time.monotonic() - last), time.monotonic()
        except PyMongoError:
            failed += 1
        time.sleep(0.05)

    collection.insert_one({"_id": -1})  # the same client must still work
    Path("/acknowledged").write_text(" ".join(map(str, acknowledged)))
    print(f"{len(acknowledged)} writes were acknowledged and {failed} failed; the longest pause was {longest:.1f} s")


def missing(collection):
    acknowledged = set(map(int, Path("/acknowledged").read_text().split()))
    print(len(acknowledged - {document["_id"] for document in collection.find()}))


client = connect()
db, args = client.trial, sys.argv[2:]
exec(sys.argv[1])  # noqa: S102
