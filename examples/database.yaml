# PostgreSQL from the catalogue, with a volume and a generated password, and a client that gets both address and password.
environment: shop
provider: {kind: simulated}
components:
  - kind: KubernetesCluster
    name: alpha
    version: "1.36"
  - kind: KubernetesPod
    name: db
    cluster: alpha
    applications:
      - {name: postgres, catalogue: postgresql, parameters: {scope: internal}}
  - kind: KubernetesPod
    name: client
    cluster: alpha
    replicas: 1
    applications:
      - name: psql
        image: "postgres:17"
        command: [sleep, "86400"]
        volumes:
          /var/lib/postgresql/data: {kind: temporary}  # the image declares this volume; a client keeps nothing in it
        env:
          PGUSER: postgres
          PGHOST: {kind: connection, component: db, application: postgres, port: 5432, part: host}
          PGPORT: {kind: connection, component: db, application: postgres, port: 5432, part: port}
          PGPASSWORD: {kind: shared, component: db, application: postgres, variable: POSTGRES_PASSWORD}
