# The runs whose graphs are committed, each in NAME.txt. The environment is called lab.
#
#   about       what happens
#   before      the components that are deployed; without them, it is the first deployment
#   components  those of the document that is run; by default the same
#   provider    nspawn (the default), inventory, openstack or kubeconfig
#   run         deploy (the default), replace-node, restore, restore-volume, rotate, destroy or update-system; on the `target`
#   silent      machines that do not answer; `gone` are those that the provider no longer has
#   etcd_down   machines whose member of etcd is not healthy; `learners` are those whose member has no vote
#   unjoined    machines that a killed run has left before they became members and nodes
#   stored      values of each cluster in the home
#   volumes     the volumes in the backup that is restored; in a deployment, those that a restore has unpacked
#   anonymous   the anonymous volumes with data, each with whether it lies in a claim
#   bundle      whether programs and images come from a bundle
#   backups     whether the machines write scheduled backups
#   firewall    whether the machines have a firewall
#   wireguard_keys  whether the machines have them
#
# An application named `hooked` has installation hooks.

first-one-machine:
  about: The README's cluster of one machine, with HTTPS for one pod, is deployed for the first time.
  provider: inventory
  components:
    - &one {kind: KubernetesCluster, name: alpha, version: "1.36", workers: {count: 0}, gateways: {count: 0},
            acme: {email: ada@example.org}}
    - &shop {kind: KubernetesPod, name: web, cluster: alpha, applications: [
        {name: site, image: "nginx:1", ports: [{port: 80, scope: public, host: shop.example.org}]}]}

first-seven-machines:
  about: >-
    In a cloud, three control planes, two workers and two gateways are deployed for the first time, behind a proxy and
    with a registry's credentials. The pod web connects to the pod db.
  provider: openstack
  components:
    - <<: &seven {kind: KubernetesCluster, name: alpha, version: "1.36", control_plane: {count: 3}, workers: {count: 2},
                  gateways: {count: 2}}
      http_proxy: http://proxy.example.org:3128
      registry: {credentials: {server: registry.example.org, username: ada, password: {env: PASSWORD}}}
    - &db {kind: KubernetesPod, name: db, cluster: alpha, applications: [
        {name: main, image: "postgres:17", ports: [{port: 5432}], volumes: {/data: {kind: claim, claim: data, size: 1Gi}}}]}
    - &web {kind: KubernetesPod, name: web, cluster: alpha, applications: [
        {name: site, image: "nginx:1", ports: [{port: 80, scope: public}],
         env: {DB: {kind: connection, component: db, application: main, port: 5432}}}]}

growth:
  about: >-
    The only machine of a cluster has a pod with a volume. The cluster grows to three control planes, two workers with
    settings of their own, and two gateways.
  provider: openstack
  before: [*one, *db, *shop]
  components:
    - {<<: *seven, acme: {email: ada@example.org}, workers: {count: 2, packages: [nfs-common]}}
    - *db
    - *shop

shrinking:
  about: Seven machines become one, which takes over their roles, pods and volumes. The cluster gives up ACME.
  before: [*seven, *db, *web]
  components: [{<<: *one, acme: null}, *db, *web]

upgrade:
  about: A cluster of seven machines goes from Kubernetes 1.35 to 1.36. Its workers have settings of their own.
  before: [{<<: *seven, version: "1.35"}, *db, *web]
  components: [{<<: *seven, workers: {count: 2, packages: [nfs-common]}}, *db, *web]

pool-chosen:
  about: The pod db, which has a volume, is given a new pool.
  before: [*one, *db]
  components: [{<<: *one, pools: [{name: big}]}, {<<: *db, pool: big}]

worker-exchanged:
  about: The worker kube-2, which votes in etcd and may have a volume, is exchanged for a new one.
  before: [&four {kind: KubernetesCluster, name: alpha, version: "1.36"}, *db, *web]
  components: [{<<: *four, workers: {without: [kube-2]}}, *db, *web]

repair:
  about: In a cloud, a server replaces the worker kube-3, which votes in etcd and does not answer.
  provider: openstack
  before: [*four, *db, *web]
  run: replace-node
  target: kube-3
  silent: [kube-3]

restore-with-volumes:
  about: A backup with a claim and a Docker volume is restored. The worker that had the claim is gone.
  before:
    - *four
    - *db
    - &box {kind: DockerStandaloneHost, name: box, applications: [
        {name: wiki, image: "wiki:1", ports: [{port: 80, scope: public}], volumes: {/data: {kind: claim, claim: data}}}]}
  run: restore
  gone: [kube-3]
  volumes:
    - {kind: claim, component: alpha, name: default/data, machine: kube-2}
    - {kind: claim, component: alpha, name: default/logs, machine: kube-3}
    - {kind: volume, component: box, name: data, machine: box}

restore-one-volume:
  about: A claim is restored alone, and the password of its pod changes. Then a Docker volume is, in the same way.
  before: [*four, *db, *box]
  run: restore-volume
  volumes:
    - {kind: claim, component: alpha, name: default/data, machine: kube-2}
    - {kind: volume, component: box, name: data, machine: box}

after-one-volume:
  about: A deployment finishes the interrupted restore of a claim.
  before: [*one]
  provider: inventory
  volumes: [{kind: claim, component: alpha, name: default/data, machine: kube-1}]

custom-network:
  about: A cluster whose pod network is a manifest and a chart gets a second worker.
  before:
    - &bare {<<: *four, network: none, workers: {count: 1}}
    - &definitions {kind: KubernetesManifest, name: definitions, cluster: alpha, pod_network: true, manifests: []}
    - &cilium {kind: HelmRelease, name: cilium, cluster: alpha, pod_network: true, chart: "oci://example.org/cilium",
               version: 1.0.0}
  components:
    - {<<: *bare, workers: {count: 2}}
    - *definitions
    - *cilium
    - &raw {kind: KubernetesManifest, name: raw, cluster: alpha, manifests: [
        {apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: fast}, provisioner: example.org/fast}]}
    - *shop

charts-beside-pods:
  about: >-
    A running cluster with Flannel gets, in this order: a manifest with a storage class, the pod db, a chart, the pod
    web, another chart, a manifest, and a bare pod. Its drains are forced.
  before: [&small {<<: *four, network: flannel, workers: {count: 1}, updates: {drain: {force: true}}}]
  components:
    - *small
    - *raw
    - *db
    - &chart {kind: HelmRelease, name: operator, cluster: alpha, chart: "oci://example.org/operator", version: 1.0.0}
    - *web
    - {<<: *chart, name: monitor}
    - {kind: KubernetesManifest, name: late, cluster: alpha, manifests: [
        {apiVersion: apps/v1, kind: Deployment, metadata: {name: late}, spec: {}}]}
    - {kind: KubernetesPod, name: tool, cluster: alpha, replicas: 0, applications: [{name: hooked, image: "tool:1"}]}

docker-host-moves:
  about: >-
    In a cloud, the Docker host box moves with its volume to another machine. The host old is renamed to new, which
    takes over its volume. The hosts blue and red stay.
  provider: openstack
  before:
    - *box
    - &old {kind: DockerStandaloneHost, name: old, applications: [
        {name: blog, image: "blog:1", volumes: {/data: {kind: claim, claim: posts}}}]}
    - &blue {kind: DockerStandaloneHost, name: blue, packages: [htop]}
    - &red {kind: DockerStandaloneHost, name: red, http_proxy: "http://proxy.example.org:3128", applications: [
        {name: hooked, image: "tool:1", ports: [{port: 80}], liveness: {kind: tcp, port: 80},
         env: {WIKI: {kind: connection, component: box, application: wiki, port: 80}}}]}
  components: [{<<: *box, hostname: larger}, {<<: *old, name: new}, *blue, *red]

voters-down:
  about: >-
    Four of five voters leave, and etcd is down on control-5 and control-3. Those two leave etcd first, although
    control-4 is drained before control-3.
  before: [&planes {<<: *four, control_plane: {count: 5}, workers: {count: 0}, gateways: {count: 0}}]
  components: [{<<: *planes, control_plane: {count: 1}}]
  etcd_down: [control-3, control-5]

alerts:
  about: A cluster of one machine and a Docker host get `alerts`.
  before: [{<<: *one, acme: null}, *shop, *box]
  components: [{<<: *one, acme: null, alerts: &alerts {webhook: {env: HOOK}}}, *shop, {<<: *box, alerts: *alerts}]

scheduled-backups:
  about: >-
    The backup of a cluster and a Docker host, which write scheduled backups and send alerts, is restored onto new
    machines.
  before: [{<<: *four, workers: {count: 1}, alerts: *alerts}, *db, *chart, {<<: *box, alerts: *alerts}]
  backups: true
  run: restore
  gone: [kube-1, kube-2, gateway-1, box]
  volumes:
    - {kind: claim, component: alpha, name: default/data, machine: kube-2}
    - {kind: volume, component: box, name: data, machine: box}

first-custom-network:
  about: A cluster of two machines, whose pod network is a manifest, is deployed for the first time.
  components: [{<<: *one, network: none, acme: null, workers: {count: 1}}, *definitions]

three-control-planes:
  about: A cluster of one machine grows to three, all of which run pods and publish ports.
  before: [{<<: *one, acme: null}, *db]
  components: [&three {<<: *one, acme: null, control_plane: {count: 3, packages: [htop]}}, *db]

handover:
  about: >-
    Three control planes hand their pods to a worker with settings of its own, and their ports to a gateway. The
    control plane control-3 is exchanged at the same time.
  before: [*three]
  components:
    - {<<: *three, control_plane: {count: 3, packages: [htop], without: [control-3]},
       workers: {count: 1, packages: [nfs-common]}, gateways: {count: 1}}

gateway-exchanged:
  about: The only gateway is exchanged for a new one.
  before: [{<<: *four, workers: {count: 1}}]
  components: [{<<: *four, workers: {count: 1}, gateways: {without: [gateway-1]}}]

replacements:
  about: >-
    The control plane control-2 is to be replaced. So are both workers, which do not answer. The other control planes
    keep their settings, because this is no deployment.
  before: [{<<: *three, workers: {count: 2}}]
  run: replace-node
  target: control-2
  silent: [kube-2, kube-3]
  stored: {replaced: {kube-2: [kube-2, null], kube-3: [kube-3, null]}}

docker-runtime:
  about: A cluster whose nodes run Docker Engine, with a mirror and forced drains, gets a bare pod and another.
  before:
    - &docker {<<: *four, runtime: docker, workers: {count: 1}, registry: {mirror: "https://mirror.example.org"},
               updates: {drain: {force: true}}}
  components:
    - *docker
    - {kind: KubernetesPod, name: tool, cluster: alpha, replicas: 0, applications: [{name: shell, image: "tool:1"}]}
    - *shop

air-gapped-upgrade:
  about: A cluster whose nodes run Docker Engine is upgraded from a bundle, and gets a second worker.
  before: [{<<: *docker, version: "1.35"}]
  components: [{<<: *docker, workers: {count: 2}}, *db]
  bundle: true

wireguard-on:
  about: A cluster switches WireGuard on, while its worker kube-2 is exchanged for a new one.
  before: [*four]
  components: [{<<: *four, wireguard: true, workers: {without: [kube-2]}}]
  firewall: true

wireguard-off:
  about: A cluster switches WireGuard off, and gains a worker.
  before: [{<<: *four, wireguard: true, workers: {count: 1}}]
  components: [*four]
  wireguard_keys: true

fenced-hosts:
  about: >-
    In an inventory that has a fenced host already, the worker kube-2 is dead, and is exchanged for a new one. etcd has
    a stray learner.
  provider: inventory
  before: [*four]
  components: [{<<: *four, workers: {without: [kube-2]}}]
  silent: [kube-2]
  gone: [kube-2]
  learners: [gateway-1]
  stored: {fenced: {}}

roll-back:
  about: A snapshot from before an upgrade is restored, with the versions of that time. All three machines are gone.
  before: [*three, *db]
  gone: [kube-1, control-2, control-3]
  run: restore
  stored: {rolling-back: true}

existing-cluster:
  about: A manifest, a chart and two pods are deployed to a kubeconfig's cluster.
  provider: kubeconfig
  components: &applications
    - {kind: KubernetesManifest, name: raw, manifests: []}
    - {kind: KubernetesPod, name: db, applications: [{name: main, image: "postgres:17", ports: [{port: 5432}]}]}
    - {kind: HelmRelease, name: operator, chart: "oci://example.org/operator", version: 1.0.0}
    - {kind: KubernetesPod, name: web, applications: [{name: site, image: "nginx:1", ports: [{port: 80, scope: public}]}]}

cluster-removed:
  about: In a cloud, a cluster leaves the document, and a Docker host stays.
  provider: openstack
  before: [*four, *blue]
  components: [*blue]

destroy:
  about: An environment with a cluster and a Docker host is destroyed.
  before: [*four, *box]
  run: destroy

destroy-in-existing-cluster:
  about: An environment in a kubeconfig's cluster is destroyed.
  provider: kubeconfig
  before: *applications
  run: destroy

update-system:
  about: The packages of a cluster's machines are upgraded, and the machines are rebooted if they need that.
  before: [*four]
  run: update-system
  target: alpha

update-docker-host:
  about: The packages of a Docker host are upgraded, and its machine is rebooted if it needs that.
  before: [*box]
  run: update-system
  target: box

firewall:
  about: >-
    Behind firewalls, a cluster of one machine gets a worker and a gateway, and a Docker host joins. The cluster has alerts.
  provider: inventory
  firewall: true
  before: [*one, *web, *db]
  components:
    - {<<: *one, workers: {count: 1}, gateways: {count: 1}, alerts: {webhook: {env: WEBHOOK}}}
    - *web
    - *db
    - {kind: DockerStandaloneHost, name: box, applications: [{name: wiki, image: "nginx:1", ports: [{port: 80, scope: cloud}]}]}

firewall-worker-exchanged:
  about: Behind firewalls, the worker kube-2 is exchanged for a new one.
  firewall: true
  before: [*four]
  components: [{<<: *four, workers: {without: [kube-2]}}]

own-images:
  about: A pod and a Docker host get own images, while the worker kube-2 is exchanged for a new one.
  before: [*four, *web, *db, {kind: DockerStandaloneHost, name: box}]
  components:
    - {<<: *four, workers: {without: [kube-2]}}
    - {kind: KubernetesPod, name: web, cluster: alpha, applications: [{name: site, image: "gondolier.invalid/web/site:1"}]}
    - *db
    - {kind: DockerStandaloneHost, name: box, applications: [{name: site, image: "gondolier.invalid/box/site:1"}]}

jobs:
  about: >-
    A new cluster of one machine, and a Docker host that moves to another machine, get an application with jobs. In the
    cluster it connects to its database; on the host a variable only names it, and it connects to a cache.
  provider: openstack
  before:
    - &with-jobs {kind: DockerStandaloneHost, name: box, applications: [
        &migrating {name: shop, image: "shop:1", env: {DATABASE: "db:5432", CACHE: {kind: connection, application: cache, port: 80}}, jobs: [
          {name: migrate, command: [migrate], before_version: true}, {name: mail, command: [mail], schedule: "@daily"}]},
        {name: cache, image: "cache:1", ports: [{port: 80}], jobs: [{name: warm, command: [warm], before_version: true}]},
        {name: db, image: "postgres:17", ports: [{port: 5432}], volumes: {/data: {kind: claim, claim: data}}}]}
  components:
    - {kind: KubernetesCluster, name: alpha, version: "1.36", workers: {count: 0}, gateways: {count: 0}}
    - *db
    - {kind: KubernetesPod, name: web, cluster: alpha, applications: [
        {<<: *migrating, env: {DATABASE: {kind: connection, component: db, application: main, port: 5432}}}]}
    - {<<: *with-jobs, hostname: larger}

anonymous-volumes:
  about: >-
    An earlier release has left data in anonymous volumes: that of the pod db inside its claim, that of the pod web
    outside of any.
  provider: inventory
  before: [*one, *db, *shop]
  anonymous:
    - {component: alpha, machine: kube-1, owner: db, in_claim: true}
    - {component: alpha, machine: kube-1, owner: web, in_claim: false}

passwords:
  about: A database and its client get a new password on a Docker host, and keep theirs in pods.
  before:
    - &single {kind: KubernetesCluster, name: alpha, version: "1.36", workers: {count: 0}, gateways: {count: 0}}
    - &client-pod {kind: KubernetesPod, name: web, cluster: alpha, applications: [
        &client {name: site, image: "nginx:1", env: {URL: "postgres://postgres:sesame@sql/"}}]}
    - &server-pod {kind: KubernetesPod, name: db, cluster: alpha, applications: [
        &server {name: sql, image: "postgres:17", env: {POSTGRES_PASSWORD: sesame},
                 volumes: {/var/lib/postgresql/data: {kind: claim, claim: rows, size: 1Gi}}}]}
    - {kind: DockerStandaloneHost, name: box, applications: [*client, *server]}
  components:
    - *single
    - *client-pod
    - *server-pod
    - {kind: DockerStandaloneHost, name: box, applications: [
        {<<: *client, env: {URL: "postgres://postgres:barley@sql/"}}, {<<: *server, env: {POSTGRES_PASSWORD: barley}}]}
