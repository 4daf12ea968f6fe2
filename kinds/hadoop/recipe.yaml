version: v3.5.0
suite: trixie
# Hadoop does not support Java 25 yet.
packages: [krb5-kdc, krb5-admin-server, krb5-user, libnss-extrausers, openjdk-21-jre-headless, python3-gssapi, zstd]
sources:
  - {name: hadoop, version: 3.5.0, maven: hadoop.lock, install: /opt/hadoop/jars}
  - name: distribution
    optional: true
    hint: Apache's binary release of the same version, hadoop-VERSION.tar.gz. YARN needs two programs from it.
    install:
      bin/container-executor: /opt/hadoop/bin/container-executor
      lib/native/libhadoop.so.1.0.0: /opt/hadoop/lib/native/libhadoop.so
users: [hdfs, yarn]
customize: customize.sh
