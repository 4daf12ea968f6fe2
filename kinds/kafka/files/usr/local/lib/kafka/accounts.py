"""Who may do what. Kafka denies whatever no rule allows."""

import hashlib
import json
import os
from typing import Any, NamedTuple

import layout
import node
from wire import Broker

# The numbers of Kafka's protocol.
ANY = 1
TOPIC, GROUP, CLUSTER, TRANSACTION = 2, 3, 4, 5
ALL, READ, WRITE, CREATE, DELETE, ALTER, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS, IDEMPOTENT_WRITE = 2, 3, 4, 5, 6, 7, 8, 10, 11, 12
DENY, ALLOW = 2, 3
LITERAL = 3
SCRAM_SHA_512 = 2

ITERATIONS = 4096
EVERYONE = "User:*"


class Rule(NamedTuple):
    resource_type: int
    resource_name: str
    principal: str
    operation: int
    permission_type: int


LOOK = [(CLUSTER, "kafka-cluster", DESCRIBE), (CLUSTER, "kafka-cluster", DESCRIBE_CONFIGS)]
RIGHTS = {
    "reader": [*LOOK, (TOPIC, "*", READ), (TOPIC, "*", DESCRIBE_CONFIGS), (GROUP, "*", READ)],
    "writer": [*LOOK, (CLUSTER, "kafka-cluster", IDEMPOTENT_WRITE), (TOPIC, "*", ALL), (GROUP, "*", ALL), (TRANSACTION, "*", ALL)],
}

INTERNAL = {
    Rule(TOPIC, topic, EVERYONE, operation, DENY)
    for topic in layout.INTERNAL_TOPICS
    for operation in (WRITE, CREATE, DELETE, ALTER, ALTER_CONFIGS)
}

# These rules exist while a disk is full, and during a restore.
FULL = {Rule(TOPIC, "*", EVERYONE, WRITE, DENY)}
CLOSED = {Rule(TOPIC, "*", EVERYONE, ALL, DENY), Rule(GROUP, "*", EVERYONE, ALL, DENY)}


def apply(broker: Broker) -> None:
    """Makes the accounts those of people and of the logins. Without its rules, a revoked login can do nothing on an open connection."""
    logins = json.loads((node.CONFIG / "logins.json").read_text())
    roles = {f"pleiad-{role}": role for role in RIGHTS} | {login["User"]: login["Role"] for login in logins}

    wanted = INTERNAL | {
        Rule(resource_type, name, f"User:{user}", operation, ALLOW)
        for user, role in roles.items()
        for resource_type, name, operation in RIGHTS[role]
    }
    present = rules(broker)
    delete(broker, present - wanted - FULL - CLOSED)
    create(broker, wanted - present)

    # A user's password never changes: a new password comes with a new name.
    users = {result.user for result in broker.ask("DescribeUserScramCredentials", users=None).results}
    broker.ask(
        "AlterUserScramCredentials",
        deletions=[{"name": user, "mechanism": SCRAM_SHA_512} for user in users - roles.keys()],
        upsertions=[credential(login["User"], login["Password"]) for login in logins if login["User"] not in users],
        tolerate={"RESOURCE_NOT_FOUND"},  # all nodes do this at once
    )


def credential(user: str, password: str) -> dict[str, Any]:
    salt = os.urandom(24)
    salted = hashlib.pbkdf2_hmac("sha512", password.encode(), salt, ITERATIONS)
    return {"name": user, "mechanism": SCRAM_SHA_512, "iterations": ITERATIONS, "salt": salt, "salted_password": salted}


def selector(rule: Rule | None) -> dict[str, Any]:
    """None selects all rules."""
    resource_type, name, principal, operation, permission = rule or (ANY, None, None, ANY, ANY)

    return {
        "resource_type_filter": resource_type,
        "resource_name_filter": name,
        "pattern_type_filter": ANY,
        "principal_filter": principal,
        "host_filter": None,
        "operation": operation,
        "permission_type": permission,
    }


def rules(broker: Broker) -> set[Rule]:
    resources = broker.ask("DescribeAcls", **selector(None)).resources
    return {Rule(r.resource_type, r.resource_name, a.principal, a.operation, a.permission_type) for r in resources for a in r.acls}


def create(broker: Broker, new: set[Rule]) -> None:
    if new:
        broker.ask("CreateAcls", creations=[{**rule._asdict(), "resource_pattern_type": LITERAL, "host": "*"} for rule in new])


def delete(broker: Broker, old: set[Rule]) -> None:
    if old:
        broker.ask("DeleteAcls", filters=[selector(rule) for rule in old])
