version: v1.12.0 # pass --version if your package has another
suite: bookworm # the operator's package of Mesos decides; pass --suite trixie if it is built for Debian 13
packages: [libzookeeper-java=3.8.0, openjdk-17-jre-headless, python3-kazoo, libsasl2-modules]
otherSuites:
  - {suite: trixie, packages: [libzookeeper-java=3.9.3, openjdk-21-jre-headless, python3-kazoo, libsasl2-modules]}
sources:
  - name: mesos
    hint: Debian does not have it. Use a package of Apache Mesos or ClusterD that is built with TLS for Debian 12, or for 13 with --suite trixie.
  - name: marathon
    optional: true
    hint: Marathon's release archive, 1.7 or later, which has its jars in lib/.
    install: {lib: /opt/marathon/lib}
  - name: chronos
    optional: true
    hint: The jar of Chronos 3.
    install: /opt/chronos/chronos.jar
  - name: java8
    optional: true
    hint: The archive of a current Java 8 JRE, for Marathon and Chronos. Old updates cannot read their key store.
    install: {bin: /opt/java8/bin, lib: /opt/java8/lib}
users: [zookeeper, mesos, tasks]
directories: {/var/lib/zookeeper: zookeeper}
