"""Applies oplog entries to a restored database.

mongorestore can do that too, but it builds all indexes at the end, and so misplaces those of a collection that was renamed.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from node import Client, Document

Entry = Mapping[str, Any]

BATCH_BYTES = 1 << 20
BATCH_ENTRIES = 1000


def apply(client: Client, entries: Iterable[Entry]) -> None:
    batch: list[Document] = []
    size = 0

    for operation in operations(entries):
        is_command = operation["op"] == "c"
        length = 0 if is_command else len(operation["o"].raw)

        if is_command or size + length > BATCH_BYTES or len(batch) >= BATCH_ENTRIES:
            apply_all(client, batch)
            batch, size = [], 0

        if is_command:
            run_command(client, operation)
        else:
            batch.append(operation)
            size += length

    apply_all(client, batch)


def apply_all(client: Client, batch: list[Document]) -> None:
    if batch:
        client.admin.command("applyOps", batch, bypassDocumentValidation=True)


def run_command(client: Client, operation: Document) -> None:
    """applyOps builds no indexes, and keeps a collection that a rename should replace."""
    database = client[operation["ns"].partition(".")[0]]
    body = dict(operation["o"])
    name = next(iter(body))

    match name:
        case "startIndexBuild" | "abortIndexBuild" | "dbCheck":
            pass
        case "createIndexes" | "commitIndexBuild":
            collection = body.pop(name)
            for index in body.get("indexes", [body]):
                simple = {} if "collation" in index else {"collation": {"locale": "simple"}}  # not that of the collection
                database.command("createIndexes", collection, indexes=[{**index, **simple}])
        case "renameCollection":
            client.admin.command(name, body[name], to=body["to"], dropTarget=bool(body.get("dropTarget")))
        case _:
            apply_all(client, [operation])


def operations(entries: Iterable[Entry]) -> Iterator[Document]:
    """Yields what the entries did to users' data. A transaction counts once its last entry has come."""
    unfinished: list[Entry] = []

    for entry in entries:
        is_group = entry["op"] == "c" and "applyOps" in entry["o"]

        if is_group:
            unfinished += entry["o"]["applyOps"]  # the entries of one transaction follow each other
            if not entry["o"].get("partialTxn"):
                yield from operations(unfinished)
                unfinished = []
        elif entry["op"] != "n" and not is_internal(entry):
            yield {key: entry[key] for key in ("op", "ns", "o", "o2") if key in entry}  # a restore does not keep the collection's id


def is_internal(entry: Entry) -> bool:
    database, _, collection = entry["ns"].partition(".")
    if entry["op"] == "c":
        collection = str(next(iter(entry["o"].values())))

    return database in ("config", "local") or (database == "admin" and collection.startswith("system."))
