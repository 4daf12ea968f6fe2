components:
  - name: traefik
    version: v3.7.13
    module: traefik
    requires: github.com/traefik/traefik/v3
    tags: [grpcnotrace]
    ldflags:
      - -X github.com/traefik/traefik/v3/pkg/version.Version=${version}
    binaries:
      - {name: traefik, package: github.com/traefik/traefik/v3/cmd/traefik}

images:
  - name: traefik
    layers: [certificates]
    files: {traefik: traefik}
    entrypoint: [/traefik]

manifests:
  - module: sigs.k8s.io/gateway-api
    version: v1.6.3
    sum: h1:lKpJa5bGlraC/QeACvCpsHLdmO6y0iKfzVl6gzaFEYc=
    files: config/crd/standard/*.yaml
