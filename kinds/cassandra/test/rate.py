"""Prints the writes per second of 32 clients, with one row in each request. Arguments name the nodes that are set up by hand."""

import configparser
import os
import ssl
import sys
import time

from cassandra import ConsistencyLevel
from cassandra.auth import PlainTextAuthProvider
from cassandra.cluster import Cluster
from cassandra.concurrent import execute_concurrent_with_args

ROWS = 12_000

credentials = configparser.ConfigParser()
credentials.read(os.environ["CASSANDRA_CREDENTIALS"])
account = {"username": "cassandra", "password": "cassandra"} if sys.argv[1:] else credentials["PlainTextAuthProvider"]

tls = ssl.create_default_context(cafile=os.environ["CASSANDRA_CA"])
tls.check_hostname = False  # the driver checks no addresses
hosts = sys.argv[1:] or [os.environ["CASSANDRA_HOST"]]

with Cluster(hosts, auth_provider=PlainTextAuthProvider(**account), ssl_context=tls) as cluster:
    session = cluster.connect()
    session.execute("CREATE KEYSPACE IF NOT EXISTS rate WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 3}")
    session.execute("CREATE TABLE IF NOT EXISTS rate.rows (id int PRIMARY KEY, value text)")
    insert = session.prepare("INSERT INTO rate.rows (id, value) VALUES (?, ?)")
    rows = [(number, "x" * 100) for number in range(ROWS)]

    insert.consistency_level = ConsistencyLevel.ALL  # fails until all nodes are up, and lets Java compile its code
    execute_concurrent_with_args(session, insert, rows, concurrency=32)

    insert.consistency_level = ConsistencyLevel.QUORUM
    began = time.monotonic()
    execute_concurrent_with_args(session, insert, rows, concurrency=32)
    print(round(ROWS / (time.monotonic() - began)))
