version: v3.9.3
suite: trixie
packages: [libzookeeper-java=3.9.3, openjdk-21-jre-headless, python3-kazoo]
users: [zookeeper]
directories: {/var/lib/zookeeper: zookeeper}
