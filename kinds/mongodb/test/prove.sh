#!/bin/sh
# All nodes are members, and nobody gets in without TLS, without a login, or beyond their rights.
expect() {
  got=$(python3 /test/client.py "$2" 2>&1)
  echo "$got" | grep -q "$1" || { echo "$2: got $got, want $1" >&2; exit 1; }
}
plain='os.environ["MONGODB_URL"].split("?")[0]'

expect "^$1\$" 'print(len(client.admin.command("hello")["hosts"]))'
expect ServerSelectionTimeout "pymongo.MongoClient($plain, timeoutMS=1000).admin.command('ping')"
expect 'requires authentication' "connect($plain).trial.kv.find_one()"
expect 'not authorized' 'client.admin.command("createUser", "intruder", pwd="x", roles=["root"])'
expect 'not authorized' 'client.local["oplog.rs"].find_one()'
expect 'not authorized' 'client.config.pleiad.delete_many({})'
expect 'not authorized' 'client.admin.command("replSetStepDown", 60)'
