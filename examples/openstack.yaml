# A cluster of four OpenStack servers, with a published web server. Change the lines marked "yours".
environment: cloud
protected: true                  # refuse `destroy` and `abandon`
provider:
  kind: openstack
  cloud: mycloud                 # yours: the entry in clouds.yaml
  flavor: m1.medium              # yours: at least 1 vCPU, 1 GiB of memory and 10 GiB of disk
  image: debian-12               # yours: a cloud image of Debian 12, Debian 13 or Ubuntu 24.04
  access: [203.0.113.7/32]       # yours: the addresses that may reach SSH and the Kubernetes API
components:
  - kind: KubernetesCluster
    name: alpha
    version: "1.36"
    workers: {count: 2, max: 5, floating_ip: false}    # reached through the gateway
    gateways: {count: 1, max: 2}
  - kind: KubernetesPod
    name: web
    cluster: alpha
    replicas: 2
    applications:
      - {name: site, image: "nginx:1.30", ports: [{port: 80, scope: public}]}
