"""Sets up moto's account, and prints what it has created. Usage: account.py URL ACTION...

moto checks keys and permissions from its fourth request on. It does not know the conditions and
resources of the guide's policy, so users get only the actions.
"""

import json
import sys

import boto3

URL, ACTIONS = sys.argv[1], sys.argv[2:]


def client(service: str, key: list[str]):
    return boto3.client(service, "eu-central-1", endpoint_url=URL, aws_access_key_id=key[0], aws_secret_access_key=key[1])


def user(iam, name: str, actions: list[str]) -> list[str]:
    policy = {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": actions, "Resource": "*"}]}
    iam.create_user(UserName=name)
    iam.put_user_policy(UserName=name, PolicyName=name, PolicyDocument=json.dumps(policy))
    key = iam.create_access_key(UserName=name)["AccessKey"]
    return [key["AccessKeyId"], key["SecretAccessKey"]]


keys = {"admin": user(client("iam", ["none", "none"]), "admin", ["*"])}
iam, ec2 = client("iam", keys["admin"]), client("ec2", keys["admin"])
keys["pleiad"] = user(iam, "pleiad", ACTIONS)
keys["reader"] = user(iam, "reader", [a for a in ACTIONS if ":Describe" in a or ":Get" in a])

# moto picks addresses at random without looking for collisions, so the subnets are large.
vpc = ec2.create_vpc(CidrBlock="100.96.0.0/17")["Vpc"]["VpcId"]
ec2.associate_vpc_cidr_block(VpcId=vpc, CidrBlock="100.97.0.0/19")
subnets = {
    name: ec2.create_subnet(VpcId=vpc, CidrBlock=cidr, AvailabilityZone="eu-central-1" + name[0])["Subnet"]["SubnetId"]
    for name, cidr in {"a": "100.96.0.0/19", "b": "100.96.32.0/19", "c": "100.96.64.0/19", "a2": "100.97.0.0/19"}.items()
}
table = ec2.describe_route_tables(Filters=[{"Name": "vpc-id", "Values": [vpc]}])["RouteTables"][0]["RouteTableId"]
ec2.create_tags(Resources=[table], Tags=[{"Key": "pleiad-routes", "Value": "yes"}])
print(json.dumps({"keys": keys, "vpc": vpc, "subnets": subnets, "table": table}))
