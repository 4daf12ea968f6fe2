components:
  - name: metallb
    version: v0.16.2
    module: metallb
    requires: go.universe.tf/metallb
    tags: [grpcnotrace]
    binaries:
      - {name: metallb-controller, package: .}
      - {name: metallb-speaker, link: metallb-controller}

images:
  - name: metallb-controller
    files: {controller: metallb-controller}
    entrypoint: [/controller]
  - name: metallb-speaker
    files: {speaker: metallb-speaker}
    entrypoint: [/speaker]

manifests:
  - module: go.universe.tf/metallb
    version: v0.16.2
    sum: h1:RCSAGoZmqcvTg0e56+Okbwz8iTuQVX30JpKX5mYEPUM=
    files: config/crd/bases/*.yaml
