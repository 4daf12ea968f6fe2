"""Runs the ResourceManager on the node that has the cluster's address. It keeps its state in HDFS, so jobs survive a move."""

import http.client
import socket
from typing import cast

import node
from node import RUN
from properties import NODEMANAGER_PORT

from web import Refusal, Web

UNITS = ("hadoop-resourcemanager", "hadoop-historyserver")
PORT = 8090


def holds_address() -> bool:
    try:
        with socket.socket() as probe:
            probe.bind((node.this().endpoint, 0))
            return True
    except OSError:
        return False


def is_running() -> bool:
    return node.run("systemctl", "show", "--property", "ActiveState", "--value", UNITS[0]) in ("active", "activating")


def switch(on: bool) -> None:
    if on != is_running():
        node.run("systemctl", "--no-block", "start" if on else "stop", *UNITS)


def refresh_nodes() -> None:
    """Lets the nodes that are leaving finish their jobs, for as long as Pleiad waits."""
    login = [f"HADOOP_CONF_DIR={RUN}/yarn", f"KRB5KEYTAB={RUN}/yarn.keytab", "KRB5PRINCIPAL=yarn/cluster"]
    node.run("env", *login, "yarn", "rmadmin", "-refreshNodes", "-g", "604800", "-server", seconds=90)


def state_of(address: str) -> str | None:
    """Returns what the ResourceManager says about a compute node, such as RUNNING or DECOMMISSIONED."""
    try:
        answer = Web(node.this().endpoint, PORT, "yarn").ask("GET", f"/ws/v1/cluster/nodes/{address}:{NODEMANAGER_PORT}")
    except Refusal as refusal:
        if refusal.status != http.client.NOT_FOUND:
            raise
        return None

    return cast(dict[str, dict[str, str]], answer)["node"]["state"]
