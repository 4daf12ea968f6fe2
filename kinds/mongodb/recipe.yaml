version: v8.0.23
suite: trixie
packages: [python3-pymongo, zstd]
sources:
  - {name: mongodb, conda: mongodb.lock, install: /opt/mongodb}
  - {name: mongo-tools, conda: mongo-tools.lock, install: /opt/mongo-tools}
users: [mongodb]
customize: customize.sh
notice: >-
  the image has MongoDB, whose licence, the Server Side Public License (SSPL), is not open source; read it before you pass the
  image on, or offer its clusters to people outside your company
