# One machine with Docker and no Kubernetes: a public Grafana, and the InfluxDB that it reads.
environment: monitoring
provider: {kind: simulated}
components:
  - kind: DockerStandaloneHost
    name: box
    applications:
      - {name: influxdb, catalogue: influxdb, parameters: {scope: internal}}
      - {name: grafana, catalogue: grafana, parameters: {influxdb: influxdb}}
