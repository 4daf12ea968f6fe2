components:
  - name: victoria-metrics
    version: v1.151.0
    module: victoria
    requires: github.com/VictoriaMetrics/VictoriaMetrics
    ldflags:
      - -X github.com/VictoriaMetrics/VictoriaMetrics/lib/buildinfo.Version=${version}
    binaries:
      - {name: victoria-metrics, package: github.com/VictoriaMetrics/VictoriaMetrics/app/victoria-metrics}
      - {name: vmagent, package: github.com/VictoriaMetrics/VictoriaMetrics/app/vmagent}
      - {name: vmalert, package: github.com/VictoriaMetrics/VictoriaMetrics/app/vmalert}
      - {name: vmauth, package: github.com/VictoriaMetrics/VictoriaMetrics/app/vmauth}

  - name: victoria-logs
    version: v1.52.2
    module: victoria
    requires: github.com/VictoriaMetrics/VictoriaLogs
    ldflags:
      - -X github.com/VictoriaMetrics/VictoriaMetrics/lib/buildinfo.Version=${version}
    binaries:
      - {name: victoria-logs, package: github.com/VictoriaMetrics/VictoriaLogs/app/victoria-logs}
      - {name: vlagent, package: github.com/VictoriaMetrics/VictoriaLogs/app/vlagent}

images:
  - name: victoria-metrics
    layers: [certificates]
    files: {victoria-metrics: victoria-metrics}
    entrypoint: [/victoria-metrics]
  - name: vmagent
    layers: [certificates]
    files: {vmagent: vmagent}
    entrypoint: [/vmagent]
  - name: vmalert
    layers: [certificates]
    files: {vmalert: vmalert}
    entrypoint: [/vmalert]
  - name: vmauth
    layers: [certificates]
    files: {vmauth: vmauth}
    entrypoint: [/vmauth]
  - name: victoria-logs
    layers: [certificates]
    files: {victoria-logs: victoria-logs}
    entrypoint: [/victoria-logs]
  - name: vlagent
    layers: [certificates]
    files: {vlagent: vlagent}
    entrypoint: [/vlagent]
