"""Has the settings of the daemons. They come on top of the clients' files in /etc/hadoop/conf."""

import os
import shutil

import slots
from accounts import CACHE_SECONDS
from hdfs import SYSTEM
from node import DATA, REALM, RUN, Node

type Properties = dict[str, str | int]

STORE_PASSWORD = "changeit"  # the files' modes protect them

ZOOKEEPER_PORT = 2281
NODEMANAGER_PORT = 8041

# The protocols of clients and jobs, which check each request themselves. All others are only for the daemons.
PUBLIC = ("client", "client.datanode", "applicationclient", "applicationmaster", "containermanagement", "resourcelocalizer", "mrhs.client")


def core(user: str) -> Properties:
    return {
        "hadoop.security.authorization": "true",
        "security.service.authorization.default.acl": user,
        **{f"security.{protocol}.protocol.acl": "*" for protocol in PUBLIC},
        "hadoop.security.group.mapping": "org.apache.hadoop.security.ShellBasedUnixGroupsMapping",
        "hadoop.security.groups.cache.secs": CACHE_SECONDS,
        "hadoop.security.groups.negative-cache.secs": 1,
        "hadoop.user.group.static.mapping.overrides": "hdfs=hdfs;yarn=yarn",
        "hadoop.http.filter.initializers": "org.apache.hadoop.security.AuthenticationFilterInitializer",
        "hadoop.http.authentication.type": "kerberos",
        "hadoop.http.authentication.kerberos.principal": "*",
        "hadoop.http.authentication.kerberos.keytab": f"{RUN}/web.keytab",
        "hadoop.http.logs.enabled": "false",
        "hadoop.ssl.enabled.protocols": "TLSv1.2,TLSv1.3",
    }


def tls() -> Properties:
    stores: Properties = {"ssl.server.keystore.keypassword": STORE_PASSWORD}

    for store in ("keystore", "truststore"):
        stores[f"ssl.server.{store}.location"] = f"{RUN}/{store}.p12"
        stores[f"ssl.server.{store}.password"] = STORE_PASSWORD

    return stores


def hdfs(this: Node, slot: int | None) -> Properties:
    return hdfs_security() | failover(this, slot) | namenode() | datanode(this)


def hdfs_security() -> Properties:
    logins: Properties = {}
    for daemon in ("namenode", "datanode", "journalnode"):
        logins[f"dfs.{daemon}.kerberos.principal"] = f"hdfs/cluster@{REALM}"
        logins[f"dfs.{daemon}.keytab.file"] = f"{RUN}/hdfs.keytab"
        logins[f"dfs.{daemon}.kerberos.internal.spnego.principal"] = "*"

    return logins | {
        "dfs.web.authentication.kerberos.principal": "*",
        "dfs.web.authentication.kerberos.keytab": f"{RUN}/web.keytab",
        "dfs.http.policy": "HTTPS_ONLY",
        "dfs.block.access.token.enable": "true",
        "dfs.cluster.administrators": "hdfs",
        "dfs.permissions.superusergroup": "hdfs",
        "fs.protected.directories": SYSTEM,
    }


def failover(this: Node, slot: int | None) -> Properties:
    servers, namenodes = [slots.name_of(s) for s in slots.SLOTS], [slots.name_of(s) for s in slots.NAMENODES]

    settings: Properties = {
        "dfs.ha.namenodes.hadoop": ",".join(namenodes),
        "dfs.ha.automatic-failover.enabled": "true",
        "dfs.ha.fencing.methods": "shell(true)",  # the journals take edits only from the latest NameNode
        "ha.zookeeper.quorum": ",".join(f"{name}:{ZOOKEEPER_PORT}" for name in servers),
        "ha.zookeeper.session-timeout.ms": 15000,
        "dfs.namenode.shared.edits.dir": "qjournal://" + ";".join(f"{name}:8485" for name in servers) + "/hadoop",
        "dfs.journalnode.edits.dir": f"{DATA}/journal",
        "dfs.journalnode.rpc-address": f"{this.address}:8485",
        "dfs.journalnode.https-address": f"{this.address}:8481",
        "dfs.namenode.rpc-bind-host": "0.0.0.0",
        "dfs.namenode.https-bind-host": "0.0.0.0",
        "dfs.namenode.servicerpc-bind-host": this.address,
        # A NameNode ends itself if the journals are slow.
        "dfs.qjournal.start-segment.timeout.ms": 60000,
        "dfs.qjournal.write-txns.timeout.ms": 60000,
    }

    for name in namenodes:
        settings[f"dfs.namenode.rpc-address.hadoop.{name}"] = f"{name}:8020"
        settings[f"dfs.namenode.servicerpc-address.hadoop.{name}"] = f"{name}:8022"
        settings[f"dfs.namenode.https-address.hadoop.{name}"] = f"{name}:9871"

    if slot in slots.NAMENODES:
        settings["dfs.ha.namenode.id"] = slots.name_of(slot)
    return settings


def namenode() -> Properties:
    return {
        "dfs.namenode.name.dir": f"file://{DATA}/names",
        "dfs.namenode.max.extra.edits.segments.retained": 100,
        "dfs.namenode.snapshot.capture.openfiles": "true",
        "dfs.namenode.datanode.registration.ip-hostname-check": "false",
        "dfs.hosts.exclude": f"{RUN}/leaving",
        "net.topology.script.file.name": "/usr/local/bin/hadoop-rack",
        # With more than three copies, a file could keep a node from leaving.
        "dfs.replication.max": 3,
        "dfs.namenode.replication.min": 2,
        "dfs.namenode.safemode.replication.min": 1,
        "dfs.namenode.safemode.extension": 5000,
        "dfs.namenode.redundancy.considerLoad": "false",
        "dfs.namenode.stale.datanode.interval": 15000,
        "dfs.namenode.avoid.read.stale.datanode": "true",
        "dfs.namenode.avoid.write.stale.datanode": "true",
        # Hadoop's defaults copy only two blocks for each node in three seconds.
        "dfs.namenode.redundancy.interval.seconds": 1,
        "dfs.namenode.replication.work.multiplier.per.iteration": 20,
        "dfs.namenode.replication.max-streams-hard-limit": 100,
        "dfs.namenode.reconstruction.pending.timeout-sec": 60,
        "dfs.namenode.decommission.interval": 5,
    }


def datanode(this: Node) -> Properties:
    return {
        "dfs.datanode.data.dir": f"file://{DATA}/blocks",
        "dfs.datanode.hostname": this.address,
        "dfs.heartbeat.interval": 2,
        # Otherwise a power cut of all nodes loses files that were closed.
        "dfs.datanode.synconclose": "true",
        "dfs.datanode.du.reserved": reserve(this),
        # WebHDFS closes each file twice, and would log a failed recovery for it.
        "dfs.client.write.recover.lease.on.close.exception": "false",
    }


def shares_pool(this: Node) -> bool:
    """Reports whether the file system shows the size of the host's whole pool instead of the disk's, as btrfs does."""
    return shutil.disk_usage(DATA).total > this.disk_mb << 20


def capacity(this: Node) -> int:
    """Returns the bytes for blocks. The journal and the NameNode share the disk, and must never find it full."""
    return min(shutil.disk_usage(DATA).total, this.disk_mb << 20) * 85 // 100


def reserve(this: Node) -> int:
    """Hadoop also leaves out the space that the file system keeps for itself, which on btrfs can be more than the whole disk."""
    usage = shutil.disk_usage(DATA)
    return max(usage.used + usage.free - capacity(this), 0)


def yarn(this: Node) -> Properties:
    settings: Properties = {"yarn.acl.enable": "true", "yarn.admin.acl": "yarn writers", "yarn.scheduler.minimum-allocation-mb": 128}

    for daemon in ("yarn.resourcemanager", "yarn.nodemanager", "mapreduce.jobhistory"):
        settings[f"{daemon}.keytab"] = f"{RUN}/yarn.keytab"
        settings[f"{daemon}.bind-host"] = "0.0.0.0"

    return settings | resourcemanager() | nodemanager(this)


def resourcemanager() -> Properties:
    return {
        "yarn.resourcemanager.recovery.enabled": "true",
        "yarn.resourcemanager.store.class": "org.apache.hadoop.yarn.server.resourcemanager.recovery.FileSystemRMStateStore",
        "yarn.resourcemanager.fs.state-store.uri": f"hdfs://hadoop{SYSTEM}/yarn",
        "yarn.resourcemanager.fs.state-store.num-retries": 60,
        "yarn.resourcemanager.nodes.exclude-path": f"{RUN}/leaving",
        "yarn.resourcemanager.node-removal-untracked.timeout-ms": 60000,
        "yarn.resourcemanager.enable-node-untracked-without-include-path": "true",
        "yarn.nm.liveness-monitor.expiry-interval-ms": 120000,
        "yarn.am.liveness-monitor.expiry-interval-ms": 120000,
        "yarn.scheduler.maximum-allocation-mb": 1 << 22,  # the largest node is the limit
        "yarn.scheduler.maximum-allocation-vcores": 1024,
        "mapreduce.jobhistory.done-dir": f"{SYSTEM}/history/done",
        "mapreduce.jobhistory.admin.acl": "yarn",
    }


def scheduler() -> Properties:
    return {
        "yarn.scheduler.capacity.root.queues": "default",
        "yarn.scheduler.capacity.root.default.capacity": 100,
        "yarn.scheduler.capacity.root.acl_submit_applications": " writers",
        "yarn.scheduler.capacity.root.acl_administer_queue": " writers",
        "yarn.scheduler.capacity.maximum-am-resource-percent": "0.5",
    }


def nodemanager(this: Node) -> Properties:
    return {
        "yarn.nodemanager.hostname": this.address,
        "yarn.nodemanager.address": f"{this.address}:{NODEMANAGER_PORT}",
        "yarn.nodemanager.webapp.https.address": f"{this.address}:8044",
        "yarn.nodemanager.container-executor.class": "org.apache.hadoop.yarn.server.nodemanager.LinuxContainerExecutor",
        "yarn.nodemanager.linux-container-executor.path": "/opt/hadoop/bin/container-executor",
        "yarn.nodemanager.linux-container-executor.group": "yarn",
        "yarn.nodemanager.local-dirs": "/var/lib/nodemanager/local",
        "yarn.nodemanager.log-dirs": "/var/lib/nodemanager/logs",
        "yarn.nodemanager.localizer.cache.target-size-mb": 2048,
        "yarn.nodemanager.aux-services": "mapreduce_shuffle",
        "yarn.nodemanager.resource.memory-mb": this.memory_mb - max(512, this.memory_mb // 10),
        "yarn.nodemanager.resource.cpu-vcores": os.cpu_count() or 1,
        "yarn.nodemanager.vmem-check-enabled": "false",  # Java reserves far more addresses than memory
        "yarn.nodemanager.resourcemanager.connect.max-wait.ms": -1,
    }


def zookeeper(this: Node) -> Properties:
    settings: Properties = {
        "dataDir": f"{DATA}/zookeeper",
        "tickTime": 2000,
        "initLimit": 15,
        "syncLimit": 5,
        "preAllocSize": 1024,
        "autopurge.purgeInterval": 1,
        "admin.enableServer": "false",
        "secureClientPort": ZOOKEEPER_PORT,
        "secureClientPortAddress": this.address,
        "serverCnxnFactory": "org.apache.zookeeper.server.NettyServerCnxnFactory",
        "sslQuorum": "true",
    }
    return settings | {f"server.{slot}": f"{slots.name_of(slot)}:2888:3888" for slot in slots.SLOTS}


def heap_mb(this: Node, daemon: str) -> int:
    """Leaves room for Java itself and for the kernel's cache. A NameNode needs about 1 GB for each million files."""
    shares = {"namenode": 3, "datanode": 8 if this.role == "server" else 3, "resourcemanager": 10, "nodemanager": 20}
    return min(max(this.memory_mb // shares.get(daemon, 32), 128), 31744)
