"""Writes a row for the node that the argument names, and prints the ids of the hosts whose last repair has failed.

It runs several times a minute, and cqlsh would read the whole schema each time.
"""

import ssl
import sys
from pathlib import Path

from cassandra import ConsistencyLevel
from cassandra.auth import PlainTextAuthProvider
from cassandra.cluster import EXEC_PROFILE_DEFAULT, Cluster, ExecutionProfile
from cassandra.policies import WhiteListRoundRobinPolicy

HOSTS = ["127.0.0.1"]


def writer() -> PlainTextAuthProvider:
    """The superuser could still write to a full disk."""
    accounts = (line.split() for line in Path("/etc/cassandra/accounts").read_text().splitlines())
    return next(PlainTextAuthProvider(user, password) for user, group, password in accounts if group == "writer")


def own_node() -> Cluster:
    tls = ssl.create_default_context(cafile="/etc/cassandra/tls/ca.pem")
    tls.check_hostname = False  # the driver checks no addresses

    profile = ExecutionProfile(WhiteListRoundRobinPolicy(HOSTS), consistency_level=ConsistencyLevel.QUORUM, request_timeout=5)

    return Cluster(
        HOSTS,
        auth_provider=writer(),
        ssl_context=tls,
        protocol_version=4,
        connect_timeout=10,
        execution_profiles={EXEC_PROFILE_DEFAULT: profile},
        schema_metadata_enabled=False,
        token_metadata_enabled=False,
    )


with own_node() as cluster:
    session = cluster.connect()
    session.execute("INSERT INTO pleiad.health (node) VALUES (%s)", [sys.argv[1]])

    for row in session.execute("SELECT host FROM pleiad.repairs WHERE failed = true ALLOW FILTERING"):
        print(row.host)
