"""Talks to the web ports of Hadoop's daemons."""

import base64
import http.client
import json
import ssl
from collections.abc import Iterable
from typing import cast
from urllib.parse import quote

import gssapi
from node import CONFIG, REALM, RUN, Failure

type Json = dict[str, "Json"] | list["Json"] | str | int | float | bool | None


class Refusal(Failure):
    """An error that a daemon has answered with."""

    def __init__(self, status: int, body: bytes) -> None:
        try:
            message = json.loads(body)["RemoteException"]["message"].splitlines()[0]
        except (ValueError, LookupError):
            message = f"HTTP status {status}"

        super().__init__(message)
        self.status = status


def negotiate(user: str) -> str:
    """Returns the header that logs in as hdfs or yarn. All daemons of the servers have the key of the same principal."""
    try:
        credentials = gssapi.Credentials(usage="initiate", store={"client_keytab": f"{RUN}/{user}.keytab", "ccache": f"MEMORY:{user}"})
        target = gssapi.Name(f"HTTP/cluster@{REALM}", gssapi.NameType.kerberos_principal)
        token = gssapi.SecurityContext(name=target, creds=credentials, usage="initiate").step()
    except gssapi.exceptions.GSSError as error:
        raise Failure(f"Kerberos gives no ticket: {error}") from error

    return "Negotiate " + base64.b64encode(token).decode()


class Web:
    """A connection to one port. Without a user, it has neither TLS nor Kerberos, as in a restore test."""

    def __init__(self, address: str, port: int, user: str | None = "hdfs", seconds: float = 5) -> None:
        self.address, self.port, self.user, self.seconds = address, port, user, seconds
        self.connection: http.client.HTTPConnection | None = None
        self.cookie = ""

    def connect(self) -> http.client.HTTPConnection:
        if self.user is None:
            return http.client.HTTPConnection(self.address, self.port, self.seconds)

        trust = ssl.create_default_context(cafile=CONFIG / "tls/ca.pem")
        return http.client.HTTPSConnection(self.address, self.port, timeout=self.seconds, context=trust)

    def send(self, method: str, target: str, headers: dict[str, str], body: Iterable[bytes] | None = None) -> http.client.HTTPResponse:
        """Returns a successful answer, which the caller must read to its end."""
        self.connection = self.connection or self.connect()

        try:
            self.connection.request(method, target, body, {"Accept": "application/json, */*"} | headers)
            answer = self.connection.getresponse()
        except (OSError, http.client.HTTPException) as error:
            self.close()
            raise Failure(f"{self.address}:{self.port} does not answer: {error}") from error

        if answer.status >= 300:
            refusal = Refusal(answer.status, answer.read())
            self.close()
            raise refusal
        return answer

    def ask(self, method: str, target: str) -> Json:
        """Logs in for the first request of a connection, and tries a new one if the daemon has closed an idle one."""
        if self.cookie:
            try:
                return self.read(self.send(method, target, {"Cookie": self.cookie}))
            except Refusal as refusal:
                if refusal.status != http.client.UNAUTHORIZED:
                    raise
            except Failure:
                pass

        return self.read(self.send(method, target, {"Authorization": negotiate(self.user)} if self.user else {}))

    def read(self, answer: http.client.HTTPResponse) -> Json:
        self.cookie = answer.getheader("Set-Cookie", self.cookie).split(";")[0]

        try:
            return cast(Json, json.loads(answer.read() or "null"))
        except (OSError, ValueError, http.client.HTTPException) as error:
            self.close()
            raise Failure(f"{self.address}:{self.port} has broken off its answer: {error}") from error

    def close(self) -> None:
        if self.connection:
            self.connection.close()
        self.connection, self.cookie = None, ""

    def bean(self, name: str, attribute: str = "") -> dict[str, Json]:
        """Returns the attributes of one of the daemon's metrics, such as service=NameNode,name=FSNamesystem."""
        query = f"get={quote(f'Hadoop:{name}::{attribute}')}" if attribute else f"qry={quote(f'Hadoop:{name}')}"
        beans = cast(dict[str, list[dict[str, Json]]], self.ask("GET", f"/jmx?{query}"))["beans"]

        if not beans:
            raise Failure(f"{self.address}:{self.port} has no {name} yet")
        return beans[0]
