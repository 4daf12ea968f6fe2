version: v3.8.0
packages: [libzookeeper-java=3.8.0, openjdk-17-jre-headless, python3-kazoo]
users: [zookeeper]
directories: {/var/lib/zookeeper: zookeeper}
