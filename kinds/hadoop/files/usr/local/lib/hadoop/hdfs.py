"""Reads and writes files as the superuser, through WebHDFS."""

import http.client
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from typing import NotRequired, TypedDict, cast
from urllib.parse import quote, urlencode, urlsplit

from node import Failure

from web import Json, Refusal, Web

# Users cannot change this folder, and backups leave it out.
SYSTEM = "/system"
# It has a folder for the address of each node that should get no more blocks or jobs.
LEAVING = f"{SYSTEM}/leaving"
MARKS = f"{SYSTEM}/marks"

# Nobody gets past the root without a group, so a revoked login loses all its rights, also with a token.
OPEN = "user::rwx,user:yarn:--x,group::rwx,group:readers:r-x,other::---"
CLOSED = "user::rwx,user:yarn:--x,group::---,other::---"
INHERITED = "default:user::rwx,default:group::rwx,default:group:readers:r-x,default:other::---"

SHARED = "user::rwx,group::rwx,group:writers:rwx,other::---"


class Status(TypedDict):
    pathSuffix: str
    type: str
    length: int
    owner: str
    group: str
    permission: str
    modificationTime: int
    replication: int
    blockSize: int
    aclBit: NotRequired[bool]


class Hdfs:
    def __init__(self, web: Web) -> None:
        self.web = web
        self.login = {} if web.user else {"user.name": "root"}
        self.token: dict[str, str] = {}

    def call(self, method: str, path: str, operation: str, **options: str | int) -> dict[str, Json]:
        query = urlencode({"op": operation} | self.login | options, quote_via=quote)
        return cast(dict[str, Json], self.web.ask(method, f"/webhdfs/v1{quote(path)}?{query}") or {})

    def put(self, path: str, operation: str, **options: str | int) -> None:
        self.call("PUT", path, operation, **options)

    def delete(self, path: str) -> None:
        self.call("DELETE", path, "DELETE", recursive="true")

    def status(self, path: str) -> Status | None:
        try:
            return cast(Status, self.call("GET", path, "GETFILESTATUS")["FileStatus"])
        except Refusal as refusal:
            if refusal.status != http.client.NOT_FOUND:
                raise
            return None

    def entries(self, path: str) -> Iterator[Status]:
        after: dict[str, str] = {}

        while True:
            listing = cast(dict[str, Json], self.call("GET", path, "LISTSTATUS_BATCH", **after)["DirectoryListing"])
            batch = cast(dict[str, dict[str, list[Status]]], listing["partialListing"])["FileStatuses"]["FileStatus"]
            yield from batch

            if not listing["remainingEntries"]:
                return
            after = {"startAfter": batch[-1]["pathSuffix"]}

    def names(self, path: str) -> list[str]:
        return [entry["pathSuffix"] for entry in self.entries(path)]

    @contextmanager
    def transferring(self) -> Iterator[None]:
        """Gets one token for the DataNodes. Otherwise the NameNode would issue one for each file, and keep it for a day."""
        token = cast(dict[str, str] | None, self.call("GET", "/", "GETDELEGATIONTOKEN", renewer="hdfs")["Token"])
        self.token = {"delegation": token["urlString"]} if token else {}

        try:
            yield
        finally:
            with suppress(Failure):
                if token:
                    self.put("/", "CANCELDELEGATIONTOKEN", token=token["urlString"])

    def locate(self, method: str, path: str, operation: str, **options: str | int) -> tuple[Web, str]:
        """Returns a DataNode for the content of a file, and the request for it."""
        query = urlencode({"op": operation, "noredirect": "true"} | self.login | self.token | options)
        answer = cast(dict[str, str], self.web.ask(method, f"/webhdfs/v1{quote(path)}?{query}"))

        url = urlsplit(answer["Location"])
        return Web(str(url.hostname), url.port or 0, self.web.user, self.web.seconds), f"/webhdfs/v1{quote(path)}?{url.query}"

    def open(self, path: str) -> http.client.HTTPResponse:
        datanode, target = self.locate("GET", path, "OPEN")
        return datanode.send("GET", target, {})

    def create(self, path: str, size: int, content: Iterable[bytes], **options: str | int) -> None:
        datanode, target = self.locate("PUT", path, "CREATE", overwrite="true", **options)
        datanode.send("PUT", target, {"Content-Length": str(size)}, content).read()
        datanode.close()

    def is_set_up(self) -> bool:
        return self.status(MARKS) is not None

    def set_up(self) -> None:
        """Creates the folders of a new file system. The last one says that all are there."""
        self.put("/", "ALLOWSNAPSHOT")
        self.put("/", "DISABLEECPOLICY", ecpolicy="RS-6-3-1024k")  # it needs nine nodes

        self.folder(SYSTEM, "hdfs", "711")
        self.folder(LEAVING, "hdfs", "700")
        self.folder(f"{SYSTEM}/yarn", "yarn", "700")
        self.folder(f"{SYSTEM}/history", "yarn", "711")
        for path in (f"{SYSTEM}/history/new", f"{SYSTEM}/logs"):
            self.folder(path, "yarn", "1770")
            self.put(path, "SETACL", aclspec=SHARED)

        self.put("/", "SETOWNER", group="writers")
        self.admit_users()
        self.folder(MARKS, "hdfs", "700")

    def folder(self, path: str, owner: str, mode: str) -> None:
        self.put(path, "MKDIRS", permission=mode)
        self.put(path, "REMOVEACL")
        self.put(path, "SETPERMISSION", permission=mode)
        self.put(path, "SETOWNER", owner=owner, group=owner)

    def admit_users(self) -> None:
        self.put("/", "SETACL", aclspec=f"{OPEN},{INHERITED}")

        # Clients would create these for one user alone.
        for path in ("/tmp", "/user"):
            self.put(path, "MKDIRS", permission="770")

    def refuse_users(self) -> None:
        self.put("/", "SETACL", aclspec=CLOSED)
        self.put("/", "REMOVEDEFAULTACL")

    def refuses_users(self) -> bool:
        entries = cast(dict[str, list[str]], self.call("GET", "/", "GETACLSTATUS")["AclStatus"])["entries"]
        return "group::---" in entries
