"""Requests to one particular broker. The library's own clients would choose any, also one that is down or out of date."""

import socket
from collections.abc import Collection
from typing import Any

import node
from kafka import errors
from kafka.protocol import admin, consumer, metadata, producer
from kafka.protocol.parser import KafkaProtocol

# The fields of requests and responses are those of https://kafka.apache.org/protocol in these versions.
REQUESTS = {
    "AlterPartitionReassignments": admin.AlterPartitionReassignmentsRequest[0],
    "AlterUserScramCredentials": admin.AlterUserScramCredentialsRequest[0],
    "ApiVersions": metadata.ApiVersionsRequest[4],
    "CreateAcls": admin.CreateAclsRequest[3],
    "CreateTopics": admin.CreateTopicsRequest[7],
    "DeleteAcls": admin.DeleteAclsRequest[3],
    "DeleteRecords": admin.DeleteRecordsRequest[2],
    "DeleteTopics": admin.DeleteTopicsRequest[5],
    "DescribeAcls": admin.DescribeAclsRequest[3],
    "DescribeCluster": admin.DescribeClusterRequest[2],
    "DescribeConfigs": admin.DescribeConfigsRequest[4],
    "DescribeLogDirs": admin.DescribeLogDirsRequest[4],
    "DescribeQuorum": admin.DescribeQuorumRequest[2],
    "DescribeUserScramCredentials": admin.DescribeUserScramCredentialsRequest[0],
    "ElectLeaders": admin.ElectLeadersRequest[2],
    "Fetch": consumer.FetchRequest[13],
    "FindCoordinator": metadata.FindCoordinatorRequest[3],
    "IncrementalAlterConfigs": admin.IncrementalAlterConfigsRequest[1],
    "ListGroups": admin.ListGroupsRequest[5],
    "ListOffsets": consumer.ListOffsetsRequest[7],
    "ListPartitionReassignments": admin.ListPartitionReassignmentsRequest[0],
    "Metadata": metadata.MetadataRequest[12],
    "OffsetCommit": consumer.OffsetCommitRequest[8],
    "OffsetFetch": consumer.OffsetFetchRequest[7],
    "Produce": producer.ProduceRequest[9],
}


class Refusal(node.Failure):
    """An error code in a broker's response."""

    def __init__(self, code: int, message: str | None):
        self.name: str = errors.for_code(code).message
        super().__init__(f"Kafka answers {self.name}" + (f": {message}" if message else ""))


class Broker:
    """A connection that opens with the first request, and again after a failure."""

    def __init__(self, address: str, seconds: float = 30):
        self.address = address
        self.seconds = seconds
        self.connection: socket.socket | None = None

    def ask(self, name: str, *, tolerate: Collection[str] = (), **fields: Any) -> Any:
        """Sends a request whose structures are dictionaries. It raises the first error in the response that it must not tolerate."""
        response = self.send(name, **fields)
        raise_errors(response, tolerate)
        return response

    def send(self, name: str, **fields: Any) -> Any:
        protocol = KafkaProtocol(client_id="pleiad", receive_message_max_bytes=1 << 30)
        protocol.send_request(build(REQUESTS[name], fields))

        try:
            self.connection = self.connection or self.connect()
            self.connection.sendall(protocol.send_bytes())

            while data := self.connection.recv(1 << 20):
                if responses := protocol.receive_bytes(data):
                    return responses[0][1]
            raise ConnectionError("it has closed the connection")
        except OSError as error:
            self.close()
            raise node.Failure(f"Kafka on {self.address} does not answer: {error}") from error

    def connect(self) -> socket.socket:
        plain = socket.create_connection((self.address, node.PEER_PORT), min(self.seconds, 5))
        plain.settimeout(self.seconds)
        return node.peer_context().wrap_socket(plain, server_hostname=self.address)

    def close(self) -> None:
        if self.connection:
            self.connection.close()
        self.connection = None


def build(structure: Any, fields: dict[str, Any]) -> Any:
    values = {}

    for name, value in fields.items():
        field = structure._struct.fields[name]
        is_nested = value and field.is_struct_array()
        values[name] = [build(field.data_class, item) for item in value] if is_nested else value

    return structure(**values)


def raise_errors(structure: Any, tolerate: Collection[str]) -> None:
    if code := getattr(structure, "error_code", 0):
        refusal = Refusal(code, getattr(structure, "error_message", None))
        if refusal.name not in tolerate:
            raise refusal

    for name, field in structure._struct.fields.items():
        if field.is_struct_array():
            for item in getattr(structure, name) or []:
                raise_errors(item, tolerate)
