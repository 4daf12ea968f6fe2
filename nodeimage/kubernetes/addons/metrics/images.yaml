components:
  - name: metrics-server
    version: v0.9.0
    module: metrics-server
    requires: sigs.k8s.io/metrics-server
    tags: [grpcnotrace]
    ldflags:
      - -X k8s.io/client-go/pkg/version.gitVersion=${version}
    binaries:
      - {name: metrics-server, package: sigs.k8s.io/metrics-server/cmd/metrics-server}

images:
  - name: metrics-server
    files: {metrics-server: metrics-server}
    entrypoint: [/metrics-server]
