environment: site
protected: true                       # refuse `destroy` and `abandon`
provider:
  kind: inventory
  machines:                           # `gondolier init --add-to` adds more
    - address: 203.0.113.7
      user: root
      key_file: ~/.ssh/id_ed25519
      host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAB
components:
  - kind: KubernetesCluster
    name: alpha
    # alerts: {webhook: {file: ~/alerts.url}}   # be told of outages; the file has a URL, as of ntfy or Slack
    version: '1.36'
    control_plane: {count: 1}         # 1, 3 or 5
    workers: {count: 0}               # with 0, the control planes run the pods
    gateways: {count: 0}              # with 0, the control planes publish the ports
    acme: {email: ada@example.org}    # accepts the terms of the certificate authority
  - kind: KubernetesPod
    name: web
    cluster: alpha
    applications:                     # an example; replace it with yours
      - name: site
        image: nginx:1.30
        ports: [{port: 80, scope: public, host: shop.example.org}]
