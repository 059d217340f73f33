"""The order of a deployment, from top to bottom; restores, rotations, scalings and repairs are deployments, too.

`Rule(A, REQUIRES, B)`: A starts when B has succeeded. `AFTER`: when B has ended, even if it failed. `BEHIND`: A changes
nothing until B has succeeded. See `Rule` for the rest, and `tests/rendered/graphs` for the resulting graphs.
"""

from __future__ import annotations

from core.environment.order import application_filters as of
from core.environment.order import conditions as when
from core.environment.order import node_filters as on
from core.environment.order import sequences
from core.environment.order.jobs import JOB_RULES
from core.environment.order.own_images import OWN_IMAGE_RULES
from core.environment.order.passwords import PASSWORD_RULES
from core.environment.order.protection import PROTECTION_RULES
from core.environment.order.rollouts import ROLLOUT_RULES
from core.environment.order.rule import AFTER, BEHIND, REQUIRES, Only, Rule
from core.environment.order.wireguard import WIREGUARD_RULES
from core.model.phases import Extent, Trait
from core.model.phases import Phase as P

# fmt: off
_ALL_NODES, _ALL_SITES = Extent.COMPONENT, Extent.ENVIRONMENT

_PROGRAMS = (P.NODE_PROGRAMS, P.API_PROGRAMS, P.CONTROLLER_PROGRAMS, P.CALICO_PROGRAMS)
_ON_PREPARED_MACHINE = (P.ETCD, P.RESTORE_ETCD, P.RUNTIME, P.DOCKER_ENGINE, _PROGRAMS, P.NODE_UPDATE, P.FENCE,
                        P.NEW_FENCE, P.CLOUD_CREDENTIALS, P.UNPACK_VOLUMES, P.SWAP_VOLUMES)
_API_SERVER = (P.EARLY_API_SERVER, Only(P.CONTROL_PLANE, on.without_early_api))
_API_CLIENTS = (P.NODE_UPDATE, P.KUBELET, P.GATEWAY)
_RESTARTS = P.having(Trait.RESTARTS)
_ROLLED = (P.NODE_UPDATE, _RESTARTS, P.NODE_READY)
_ADDONS = (P.METRICS, P.STORAGE, P.INGRESS, P.CINDER, P.VOLUME_SNAPSHOTS, P.OCTAVIA)
_OBJECTS = (P.MANIFESTS, P.RELEASE)
_NETWORK_OBJECTS = (P.REMOVE_OBJECTS, Only(_OBJECTS, of.pod_network))
_OTHER_OBJECTS = Only(_OBJECTS, of.no_pod_network)
# Only kubelets that answer are waited for: a new one starts with its registry logins, and a dead one runs no pod.
_FIT_FOR_PODS = (Only(P.GATEWAY, on.publishing), Only(P.DRAIN, on.not_last_gateway), P.REGISTRY_LOGIN,
                 Only(P.KUBELET, on.answering, on.with_logins))
_PORTS_SERVED = (Only((P.GATEWAY, P.NODE_READY), on.gateway, on.usable), P.GATEWAY_ADDRESSES, P.OPEN_PORTS, P.INGRESS,
                 P.SERVED_BY_GATEWAYS)
_NEW_GATEWAYS = Only((P.GATEWAY, P.NODE_READY), on.gateway, on.absent)

DEPLOYMENT_RULES = (
    # Machines
    Rule((P.CREATE, P.FORMER_SECURITY_GROUPS), REQUIRES, P.CLOUD_NETWORK, "Servers need their security groups."),
    Rule((P.SSH, P.CERTIFICATES), REQUIRES, (P.CREATE, P.AUTHORITIES),
         "SSH and certificates need the address, and the CA: it signs, and the mark of ownership names it."),
    Rule((P.PROXY, P.SYSTEM), REQUIRES, P.SSH, "No change before the machine is checked and marked as ours."),
    Rule(P.SYSTEM, REQUIRES, P.PROXY, "apt needs the proxy."),
    Rule((P.SETTINGS, P.SETTINGS_WARNING, _ON_PREPARED_MACHINE), REQUIRES, P.SYSTEM,
         "These steps use the system's packages."),
    Rule(_ON_PREPARED_MACHINE, REQUIRES, (Only(P.SETTINGS, on.not_in_service), P.SETTINGS_WARNING),
         "Settings may mount a disk for etcd or volumes. In service, they wait for the update, and that for etcd."),
    Rule((P.RUNTIME, P.DOCKER_ENGINE), REQUIRES, P.SETTINGS,
         "Settings come first, so that a drop-in with which the runtime cannot start can be taken back."),
    Rule((P.ETCD, P.RESTORE_ETCD, _PROGRAMS, P.API_BALANCER, _API_CLIENTS), REQUIRES, P.CERTIFICATES,
         "A daemon's desired state includes the node's certificates."),

    # Programs and images, which are sent early so that a slow line is never idle
    Rule(P.KUBELET, REQUIRES, P.NODE_PROGRAMS, "Otherwise, both steps would install the same programs at once."),
    Rule(P.GATEWAY, REQUIRES, P.NODE_PROGRAMS, "HAProxy is installed with the node's programs."),
    Rule((P.EARLY_API_SERVER, P.CONTROL_PLANE), REQUIRES, P.API_PROGRAMS, "The API server must be installed."),
    Rule(P.CONTROL_PLANE, REQUIRES, P.CONTROLLER_PROGRAMS, "The controllers must be installed."),
    Rule(P.POD_NETWORK, REQUIRES, (P.CALICO_PROGRAMS, P.NODE_IMAGES), "The pod network needs its programs and images."),
    Rule((Only(P.NODE_IMAGES, on.late_images), Only(P.DOCKER_NODE_IMAGES, on.late_docker_images)), REQUIRES, P.RUNTIME,
         "The runtime takes the images, and may first have to learn of a new mirror."),
    Rule((P.NODE_IMAGES, P.DOCKER_NODE_IMAGES), REQUIRES, P.SSH,
         "A node in service needs only SSH to get images, as its runtime runs already."),
    Rule(P.KUBELET, REQUIRES, P.NODE_IMAGES, "There is no registry to pull from.", when=when.bundle),
    Rule(P.KUBELET, AFTER, P.DOCKER_NODE_IMAGES, "Docker would look for these images in their own registries."),
    Rule(P.NODE_UPDATE, REQUIRES, Only(P.NODE_IMAGES, on.early_images), "No node is drained and left without images."),
    Rule(P.RBAC, AFTER, (Only(P.NODE_IMAGES, on.early_images), Only(P.DOCKER_NODE_IMAGES, on.early_docker_images)),
         "All drains and objects follow RBAC, and no pod may need an image that a node in service lacks."),

    *PROTECTION_RULES,

    *WIREGUARD_RULES,

    *OWN_IMAGE_RULES,

    # Fences against hosts that were released while they did not answer
    Rule((Only(P.CREATE, on.absent), P.FENCE), AFTER, P.RETURNED_HOSTS, "A host that is cleaned up is free again."),
    Rule(P.FENCE, AFTER, Only(P.SSH, on.being_made), "A new machine may have a fenced address.", across=_ALL_NODES),
    Rule(Only((P.ETCD, P.KUBELET), on.being_made), AFTER, Only(P.FENCE, on.reachable),
         "The fences must admit a new machine before it joins.", across=_ALL_NODES),
    Rule(P.NEW_FENCE, REQUIRES, Only(P.DELETE_MACHINE, on.absent),
         "A dead host that leaves in this run is fenced at its end, as its release records it.", across=_ALL_NODES),
    Rule(P.NEW_FENCE, AFTER, P.FENCE, "The two steps write the same nftables rules.", across=_ALL_NODES),
    Rule(P.FORGET_FENCES, REQUIRES, P.FENCE, "A host's record goes when no machine has its fence any more."),
    Rule(P.FORGET_FENCES, AFTER, Only(P.DELETE_MACHINE, on.absent), "A dead host's release adds it to the record."),

    # An upgrade: etcd, API servers, controllers, kubelets last (https://kubernetes.io/releases/version-skew-policy/)
    Rule(P.PREPARE_UPGRADE, AFTER, P.SSH, "The preparation downloads for the machines that answer."),
    Rule((P.RUNTIME, P.ETCD), REQUIRES, P.PREPARE_UPGRADE,
         "No program is replaced before the downloads and the snapshot; the other daemons follow etcd."),
    Rule(P.KUBELET, BEHIND, Only(P.CONTROL_PLANE, on.reachable), when=when.upgrading, across=_ALL_NODES,
         why="No kubelet may be newer than an API server."),

    # A restore
    Rule((P.UNPACK_VOLUMES, P.SWAP_VOLUMES), REQUIRES, P.DOCKER_ENGINE, "Docker says where a volume's data is."),
    Rule(P.RECORD_UNPACKED, REQUIRES, P.UNPACK_VOLUMES,
         "The record is the point of no return: all data must be there."),
    Rule(P.SWAP_VOLUMES, REQUIRES, P.RECORD_UNPACKED, "Once that is recorded, any later run finishes the restore."),
    Rule(P.RUNTIME, AFTER, P.SWAP_VOLUMES,
         "The swap asks containerd who uses a volume, which it cannot say while it starts."),
    Rule(P.RECORD_SWAPPED, REQUIRES, P.SWAP_VOLUMES, "Until all are swapped, later runs must know to swap."),
    Rule((P.RESTORE_ETCD, P.RESUME_VOLUMES), REQUIRES, P.RECORD_SWAPPED, "No pod may start on the former data."),
    Rule(P.RESUME_VOLUMES, REQUIRES, P.RESTORE_ETCD, "No pod may start on etcd's former state.", across=_ALL_NODES),
    Rule((P.ETCD, P.STRAY_LEARNERS, P.RECORD_RESTORE), REQUIRES, (P.RESTORE_ETCD, P.RESUME_VOLUMES),
         "The cluster goes on from the restored member and volumes.", when=when.restoring_etcd, across=_ALL_NODES),
    Rule(P.REMOVE_CONTAINERS, REQUIRES, P.RESUME_VOLUMES, "Containers change only once they have the restored data."),
    Rule(P.START_KUBELETS, AFTER, (P.RESTORE_ETCD, P.LOST_VOLUMES),
         "Kubelets stay stopped until volumes are bound to their data, but start even if the restore fails."),
    Rule(P.KUBELET, AFTER, P.START_KUBELETS, "All kubelets start at once, not each in its node's update."),

    # etcd
    Rule(P.ETCD, REQUIRES, Only(P.SSH, on.voter),
         "etcd's first configuration lists all voters.", when=when.new_cluster, across=_ALL_NODES),
    Rule(P.ETCD, REQUIRES, Only(P.SSH, on.first_control_plane), when=when.existing_cluster, across=_ALL_NODES,
         why="Members are listed and added through the first control plane."),
    Rule(P.ETCD, REQUIRES, P.ETCD, "Voters restart one at a time, for the quorum.", pairs=sequences.staying_voters),
    Rule((P.ETCD, P.LEAVE_ETCD), REQUIRES, (P.ETCD, P.LEAVE_ETCD, P.STRAY_LEARNERS),
         "etcd takes one change of its members at a time, and one learner.", pairs=sequences.membership_changes),
    Rule(P.ETCD, REQUIRES, P.LEAVE_ETCD, "A member leaves before its data is removed, or before it joins anew."),
    Rule(P.ETCD_ACCESS, REQUIRES, Only(P.ETCD, on.first_control_plane), "Users and roles need a running etcd."),

    # The control plane
    Rule(P.RECORD_OPTIONS, REQUIRES, P.ETCD_ACCESS, "The options are fixed from the moment that etcd may keep data."),
    Rule((P.EARLY_API_SERVER, P.CONTROL_PLANE, P.STOP_CONTROLLERS, P.FLANNEL_SETTINGS), REQUIRES, P.RECORD_OPTIONS,
         "Nothing is stored in etcd before its access control is on and the options that cannot change are recorded."),
    Rule((P.EARLY_API_SERVER, P.CONTROL_PLANE), REQUIRES, P.ETCD, "An API server uses the etcd on its own machine."),
    Rule(P.CONTROL_PLANE, REQUIRES, P.EARLY_API_SERVER, "The controllers' programs arrive later."),
    Rule((P.EARLY_API_SERVER, P.CONTROL_PLANE), AFTER, P.STOP_CONTROLLERS, across=_ALL_NODES,
         why="Controllers without leader election must run alone, so those of a leaving control plane stop first."),
    Rule(P.CONTROL_PLANE, REQUIRES, P.CONTROL_PLANE, when=when.machines_answer,
         pairs=sequences.first_control_plane_and_others,
         why="The first control plane enables leader election before others join."),
    Rule(P.CONTROL_PLANE, BEHIND, P.CONTROL_PLANE,
         "Control planes restart one at a time, so that the API stays up.", pairs=sequences.serving_control_planes),
    Rule(P.API_READY, REQUIRES, Only(_API_SERVER, on.first_control_plane),
         "One API server is enough, so a dead control plane delays nothing."),
    Rule((P.RBAC, P.RECORD_VERSION, P.DRAIN), REQUIRES, P.API_READY, "They need an API that answers."),
    Rule((_API_CLIENTS, P.RECREATE_NODE, P.GATEWAY_ADDRESSES, P.REGISTRY_LOGIN, P.DNS, P.CALICO_CONTROLLERS, _ADDONS,
         P.BIND_VOLUMES, P.FORMER_NODES, P.FORMER_WORKERS, P.REMOVE_OBJECTS), REQUIRES, P.RBAC,
         "RBAC gives the daemons their rights, and everything else that uses the API follows it."),

    # Local volumes
    Rule(P.BIND_VOLUMES, AFTER, Only(P.SSH, on.absent), "A machine that is started again may have the data."),
    Rule(P.BIND_VOLUMES, REQUIRES, P.RECORD_SWAPPED, "Binding deletes unfinished copies, such as an unpacked volume."),
    Rule(P.LOST_VOLUMES, REQUIRES, P.BIND_VOLUMES, "A volume is lost only if no machine has its data."),
    Rule((Only(P.KUBELET, on.absent), P.DRAIN, P.UNPARK_VOLUMES), REQUIRES, P.LOST_VOLUMES,
         "A pod that starts before would get an empty directory, which then passes for its data."),
    Rule(P.KUBELET, AFTER, P.LOST_VOLUMES, "No pod may start on a node that its data has left."),
    Rule(P.MOVE_VOLUMES, AFTER, Only(P.NODE_READY, on.worker, on.absent),
         "A new worker may be the one to take the volumes.", when=when.keeping_volumes, across=_ALL_NODES),
    Rule(P.UNPARK_VOLUMES, AFTER, (Only(P.NODE_READY, on.usable), P.MOVE_VOLUMES), "Volumes go to ready nodes."),
    Rule(P.UNPARK_VOLUMES, AFTER, Only(P.MANIFESTS, of.before_releases),
         "Manifests say where pods can run. Those after a release do not count: it may wait for the volume."),
    Rule((P.CLUSTER_HEALTHY, P.RELEASE_READY, Only(P.APPLICATION_READY, of.using_claims)), AFTER, P.UNPARK_VOLUMES,
         "A pod cannot become ready while its volume is parked."),
    Rule(Only(P.WORKLOAD, of.using_claims_beside_pools), BEHIND, P.UNPARK_VOLUMES,
         "A pod that changes its pool keeps running until its data is there."),

    # Nodes, their network and the gateways
    Rule((P.API_BALANCER, P.KUBELET, P.GATEWAY), REQUIRES, P.RUNTIME, "A node's daemons start after its runtime."),
    Rule((P.KUBELET, P.GATEWAY), REQUIRES, P.API_BALANCER, "Kubelet and agent use the balancer."),
    Rule((P.NODE_UPDATE, P.KUBELET), REQUIRES, _API_SERVER, "Daemons on a control plane use its own API server."),
    Rule(P.GATEWAY, REQUIRES, P.CONTROL_PLANE, "A control plane's agent uses that machine's API server."),
    Rule((P.NODE_UPDATE, P.API_BALANCER, P.POD_NETWORK), REQUIRES, Only(P.CREATE, on.control_plane, on.without_address),
         "Their settings list the addresses of all control planes.", across=_ALL_NODES),
    Rule((P.NODE_UPDATE, P.API_BALANCER, P.POD_NETWORK), AFTER, Only(P.CREATE, on.control_plane),
         "A control plane that is created again may get another address, or stay lost.", across=_ALL_NODES),
    Rule(P.RECREATE_NODE, REQUIRES, P.CREATE, "The Node object is compared with the new server's id."),
    Rule(_API_CLIENTS, REQUIRES, P.RECREATE_NODE, "A kubelet cannot change the provider id of its Node object."),
    Rule(P.POD_NETWORK, REQUIRES, P.KUBELET, "Calico deletes the nodes that Kubernetes does not know."),
    Rule((P.NODE_UPDATE, P.POD_NETWORK), REQUIRES, P.FLANNEL_SETTINGS, "flanneld waits for its settings."),
    Rule(P.CALICO_SETTINGS, REQUIRES, Only(P.CALICO_PROGRAMS, on.first_control_plane),
         "calicoctl writes the settings."),
    Rule(P.CALICO_SETTINGS, REQUIRES, Only(_API_SERVER, on.first_control_plane), when=when.new_cluster,
         why="The settings need only the API, so that Calico's controllers can start beside calico-node."),
    Rule((P.NODE_UPDATE, P.POD_NETWORK), REQUIRES, P.CALICO_SETTINGS,
         "Otherwise, both steps would install calicoctl at once.", when=when.new_cluster),
    Rule(P.CALICO_SETTINGS, REQUIRES, Only(P.POD_NETWORK, on.first_control_plane),
         "The pod network's step brings calicoctl up to date.", when=when.existing_cluster),
    Rule(P.CALICO_CONTROLLERS, REQUIRES, P.CALICO_SETTINGS, "The controllers read their settings when they start."),
    Rule((P.CUSTOM_NETWORK, P.NODE_READY), REQUIRES, P.POD_NETWORK, "A node is not ready without its network."),
    Rule(P.NODE_READY, REQUIRES, P.CUSTOM_NETWORK, "The wait for the network can say why its pods do not run."),
    Rule(P.NODE_READY, REQUIRES, Only(P.CONTROL_PLANE, on.first_control_plane),
         "A controller removes a new node's taints.", when=when.early_api, across=_ALL_NODES),
    Rule(P.GATEWAY_ADDRESSES, REQUIRES, Only(P.CREATE, on.gateway), "A gateway gets its address with its machine."),

    # The rolling update of the nodes that are in service
    Rule(_RESTARTS, REQUIRES, P.NODE_UPDATE, "An update first marks the node, and drains it if its changes need that."),
    Rule(P.NODE_READY, REQUIRES, Only(_RESTARTS, on.in_service), "Readiness ends the update, and uncordons."),
    Rule(Only(_ROLLED, on.first_batch), BEHIND, Only(P.CONTROL_PLANE, on.in_service),
         "No kubelet may be newer than an API server.", across=_ALL_NODES),
    Rule(_ROLLED, BEHIND, P.NODE_READY,
         "No batch begins until the nodes of the one before are ready again.", pairs=sequences.batches),

    # Add-ons
    Rule(P.CLOUD_LOGIN, REQUIRES, P.AUTHORITIES, "The login's secret is kept with the cluster's keys."),
    Rule(P.CLOUD_CREDENTIALS, REQUIRES, P.CLOUD_LOGIN, "The login must exist before control planes get it."),
    Rule(Only(_ADDONS, of.enabled_addon), REQUIRES, Only(P.NODE_READY, on.first_control_plane), "Pods need a node."),
    Rule(Only(_ADDONS, of.enabled_addon), AFTER, Only(P.NODE_READY, on.control_plane, on.reachable),
         "A new pod on a node that is about to be drained would only have to move again."),
    Rule(Only(_ADDONS, of.enabled_addon, of.cloud_service), REQUIRES, Only(P.CLOUD_CREDENTIALS, on.first_control_plane),
         "The add-on's pods read the login from their machine."),
    Rule(Only(_ADDONS, of.enabled_addon, of.cloud_service), AFTER, Only(P.CLOUD_CREDENTIALS, on.reachable),
         "The add-on's pods may run on any control plane."),
    Rule((_ADDONS, P.CLOUD_LOGIN), AFTER, P.REMOVE_OBJECTS, "An add-on may take the place of objects that go."),
    Rule(P.ACME_OBJECTS, REQUIRES, P.GATEWAY_ADDRESSES,
         "The ACME objects need the API, and the addresses of all gateways."),
    Rule(P.ACME_AGENT, REQUIRES, (P.ACME_OBJECTS, P.SSH),
         "An agent must know the home's certificates before it orders new ones."),
    Rule(P.ACME_AGENT, REQUIRES, (P.CONTROL_PLANE, P.POD_NETWORK),
         "On a slow line or a small machine, the node's own daemons come first.", when=when.duties),

    # Nodes that leave
    Rule(P.DRAIN, REQUIRES, P.DELETE_MACHINE, "Nodes leave one after another.", pairs=sequences.leaving_nodes),
    Rule(Only(P.DRAIN, on.control_plane), REQUIRES, Only((P.POD_NETWORK, P.GATEWAY), on.reachable),
         "After these steps, no other machine uses a control plane that leaves.", across=_ALL_NODES),
    Rule((P.MOVE_VOLUMES, P.STOP_API_SERVER), REQUIRES, P.DRAIN,
         "The drain first evicts all pods, except those that may run while their volumes are copied."),
    Rule(P.STOP_API_SERVER, REQUIRES, Only(P.MOVE_VOLUMES, on.sparing_pods),
         "The kubelet needs its API server to stop the pods that have volumes."),
    Rule(Only(P.LEAVE_ETCD, on.not_lost, on.etcd_up), REQUIRES, (P.DRAIN, P.STOP_API_SERVER),
         "The machine's API server uses this member. A lost machine cannot be drained, and leaves etcd first."),
    Rule(Only(P.LEAVE_ETCD, on.not_lost, on.etcd_down), REQUIRES, (P.DRAIN, P.STOP_API_SERVER), yields=True,
         why="A member that is down leaves before all others, for the quorum; its drain may have to wait for those."),
    Rule(P.DELETE_NODE, REQUIRES, (P.MOVE_VOLUMES, Only(P.STOP_API_SERVER, on.not_lost), P.LEAVE_ETCD),
         "The node goes only when its data, its API server and its vote are gone."),
    Rule(P.FREE_POD_ADDRESSES, REQUIRES, P.DELETE_NODE, "Until the node is deleted, pods may have these addresses."),
    Rule(P.DELETE_MACHINE, REQUIRES, P.FREE_POD_ADDRESSES,
         "The machine's record goes last, so that the next run can finish a removal that was killed."),

    # The cluster is complete
    Rule(P.CLUSTER_HEALTHY, REQUIRES, (P.ETCD, P.NODE_READY, P.GATEWAY, P.DNS, P.CALICO_CONTROLLERS, P.DELETE_MACHINE),
         "The health check covers all of these; without Calico's controllers, no pod has a network."),

    # Manifests and releases
    Rule(P.REGISTRY_LOGIN, REQUIRES, P.NAMESPACE, "In a kubeconfig's cluster, the login is a Secret there."),
    Rule(P.REMOVE_OBJECTS, REQUIRES, Only(P.CONTROL_PLANE, on.first_control_plane),
         "Applications need controllers. One control plane stands for all, as they are interchangeable."),
    Rule(P.REMOVE_OBJECTS, REQUIRES, _FIT_FOR_PODS, when=when.built_in_network,
         why="Pods need gateways and logins, and should not start on a node that is about to be drained."),
    Rule((_OBJECTS, P.REMOVE_PODS), REQUIRES, P.REMOVE_OBJECTS, "What has left the document frees its names first."),
    Rule(_OBJECTS, REQUIRES, _OBJECTS, "The document's order decides.", pairs=sequences.manifests_and_releases),
    Rule(_OTHER_OBJECTS, AFTER, P.RELEASE_READY, pairs=sequences.manifests_and_releases,
         why="An unready release delays the next component, but does not stop it: the release may need it."),
    Rule(P.RELEASE_READY, REQUIRES, P.RELEASE, "A release's workloads exist only once it is installed."),
    Rule(Only(P.MANIFESTS, of.no_pod_network), REQUIRES, _ADDONS,
         "The manifest's objects need the add-on, or take its place.", pairs=sequences.addons_of_manifests),
    Rule((_OTHER_OBJECTS, P.WORKLOAD), AFTER, Only(P.DOCKER_NODE_IMAGES, on.worker),
         "A kubelet would look for their images in other registries than the mirror.", when=when.mirror),

    # A custom network waits for no node, so that a broken one never holds back its own correction
    Rule(Only(P.CUSTOM_NETWORK, on.not_in_service), REQUIRES, _NETWORK_OBJECTS, "These bring the network's pods."),
    Rule(P.NODE_UPDATE, AFTER, _NETWORK_OBJECTS, "A drain needs a network that works.", when=when.custom_network),
    Rule((_OTHER_OBJECTS, P.RELEASE_READY, P.REMOVE_PODS), REQUIRES,
         (_FIT_FOR_PODS, Only(P.NODE_READY, on.first_control_plane)),
         "All other applications need a cluster that is fit for pods.", when=when.custom_network),
    Rule((_OTHER_OBJECTS, P.RELEASE_READY, P.REMOVE_PODS), AFTER, P.CUSTOM_NETWORK, "Their pods need the network."),

    # Pods
    Rule(P.REMOVE_PODS, REQUIRES, Only(P.MANIFESTS, of.before_releases),
         "All steps of pods follow this removal, and may need a manifest's storage classes and accounts."),
    Rule(P.SERVICES, REQUIRES, P.REMOVE_PODS, "Pods that have left the document free their ports first."),
    Rule(P.PUBLISH, REQUIRES, P.SERVICES, "The Services' step checks all of the pod's names before anything is made."),
    Rule(Only(P.PUBLISH, of.host_names), REQUIRES, P.INGRESS, "An Ingress needs its controller."),
    Rule(P.CLAIMS, REQUIRES, P.PUBLISH, "A pod whose ports are refused gets no volumes."),
    Rule(Only(P.CLAIMS, of.creating_claims), REQUIRES, (P.STORAGE, P.CINDER),
         "Without its storage class, a claim would get a worker's disk for good."),
    Rule(P.SECRETS_AND_FILES, REQUIRES, P.CLAIMS, "A pod whose claims are refused keeps its secrets and files."),
    Rule(P.POLICIES, REQUIRES, P.SECRETS_AND_FILES, "The steps of a pod stop at the first that fails."),
    Rule((P.START_HOOK, P.WORKLOAD), REQUIRES, P.POLICIES, "The pods start with all that they need."),
    Rule(Only(P.WORKLOAD, of.bare_pod), AFTER, P.NODE_READY,
         "A forced drain would delete a pod without a controller.", when=when.forced_drains),
    # The 40 s are kube-controller-manager's `--node-monitor-grace-period`.
    Rule(P.APPLICATION_READY, AFTER, Only(P.NODE_READY, on.recorded),
         "The pods of a lost machine keep their last status for 40 s, or until its successor's kubelet reports."),

    # Docker hosts
    Rule(P.CREATE, REQUIRES, P.LOST_DOCKER_VOLUMES, "The former machine is recorded before a new one has its name."),
    Rule((P.LIVENESS_CHECKS, P.MOVE_VOLUMES), REQUIRES, P.DOCKER_ENGINE, "Both steps use the engine."),
    Rule(P.REMOVE_CONTAINERS, REQUIRES, (P.DOCKER_ENGINE, P.LIVENESS_CHECKS),
         "All steps of applications follow this removal, and need the engine and the liveness checks."),
    Rule(P.DOCKER_NETWORK, REQUIRES, P.REMOVE_CONTAINERS, "Undeclared containers free their ports and the network."),
    Rule(_RESTARTS, BEHIND, _RESTARTS, when=when.docker_host, across=_ALL_SITES, pairs=sequences.serving_hosts,
         why="Hosts restart one after another. Only a restore of volumes needs all engines first.", yields=True),
    Rule(P.CONTAINER_IMAGE, REQUIRES, P.DOCKER_NETWORK, "No application changes before the host is as declared."),
    Rule(P.MOVE_VOLUMES, AFTER, P.CONTAINER_IMAGE, "The move stops the applications, so the downloads come first."),
    Rule((P.START_HOOK, P.CONTAINER), REQUIRES, P.CONTAINER_IMAGE, "No container stops before its image is there."),
    Rule(P.CONTAINER, REQUIRES, P.MOVE_VOLUMES, "The container would start on an empty volume."),

    # Applications, in pods and on Docker hosts
    Rule((P.SECRETS_AND_FILES, P.START_HOOK, P.CONTAINER), REQUIRES, P.ENDPOINTS,
         "Variables contain the addresses of other applications.", across=_ALL_SITES, pairs=sequences.connections),
    Rule((P.WORKLOAD, P.CONTAINER), REQUIRES, P.START_HOOK, "The hook runs before the installation."),
    Rule(P.APPLICATION_READY, REQUIRES, (P.WORKLOAD, P.CONTAINER), "Only what exists can become ready."),
    Rule((P.INGRESS_ADDRESSES, P.EXTERNAL_ADDRESSES, P.ENDPOINTS), REQUIRES, P.APPLICATION_READY,
         "Those who connect to an application wait for its endpoints, and so until it is ready."),
    Rule(P.ENDPOINTS, REQUIRES, (P.INGRESS_ADDRESSES, P.EXTERNAL_ADDRESSES), "Endpoints contain these addresses."),
    Rule((P.FINISH_HOOK, P.SERVED_BY_GATEWAYS), REQUIRES, P.ENDPOINTS, "Both steps use the recorded endpoints."),
    Rule(P.OPEN_PORTS, REQUIRES, (P.ENDPOINTS, P.REMOVE_PODS, P.REMOVE_CONTAINERS),
         "Only the ports of the recorded endpoints stay open."),
    Rule(P.HOST_CERTIFICATES, REQUIRES, (P.ACME_OBJECTS, Only(P.PUBLISH, of.host_names), P.OPEN_PORTS),
         "The authority must reach the host names."),
    Rule(P.HOST_CERTIFICATES, AFTER, Only(P.ACME_AGENT, on.reachable), "Any one agent can order them all."),
    *PASSWORD_RULES,
    *ROLLOUT_RULES,
    *JOB_RULES,

    # Scheduled backups
    Rule(P.BACKUP_AGENT, REQUIRES, (P.SSH, P.CONTROL_PLANE, P.NODE_READY, P.DOCKER_ENGINE, P.MOVE_VOLUMES),
         "The service reads the machine's member of etcd, and asks its runtime who uses a volume."),
    Rule(P.BACKUP_AGENT, REQUIRES, (P.RESUME_VOLUMES, P.RECORD_RESTORE, P.LOST_VOLUMES), across=_ALL_NODES,
         why="A backup of machines that do not have their data yet would be the newest one."),
    Rule(P.BACKUP_AGENT, AFTER, (P.ACME_AGENT, P.ALERTS_AGENT, P.UNPARK_VOLUMES, P.RELEASE_READY, P.APPLICATION_READY),
         "Applications come first, so that the first backup has their data and does not freeze their start."),

    # Alerts
    Rule(P.ALERTS_AGENT, REQUIRES, P.DOCKER_ENGINE, "The agent needs Python, and asks the engine."),
    Rule(P.ALERT_TARGETS, REQUIRES, (P.ACME_AGENT, P.ALERTS_AGENT), "The agent's step makes the targets' folder."),
    Rule(P.ALERT_TARGETS, AFTER, Only(P.BACKUP_AGENT, on.usable), across=_ALL_NODES,
         why="A node that should write backups is reported until it has the service."),
    Rule(P.ALERT_TARGETS, AFTER, P.BACKUP_AGENT, "So is a Docker host."),
    Rule(P.ALERT_TARGETS, AFTER, (P.CLUSTER_HEALTHY, P.MANIFESTS, P.RELEASE_READY, P.OPEN_PORTS, P.ENDPOINTS,
         P.SERVED_BY_GATEWAYS), "The checks need the published ports, and begin when all should answer."),

    # Components and roles that have left the document
    Rule((P.CONFIRM_REMOVAL, P.DELETE_MACHINE), REQUIRES, P.MOVE_VOLUMES,
         "A machine goes only when its volumes have moved.", across=_ALL_SITES, pairs=sequences.heirs_of_volumes),
    Rule((P.LAST_SNAPSHOT, P.DELETE_MACHINE), REQUIRES, P.CONFIRM_REMOVAL,
         "Nothing is removed before the component's losses are accepted."),
    Rule(P.DELETE_MACHINE, REQUIRES, P.LAST_SNAPSHOT, "The last snapshot, for the trash, needs the machines."),
    Rule((P.REMOVE_CLOUD_OBJECTS, P.FORGET_COMPONENT), REQUIRES, P.DELETE_MACHINE,
         "Machines use the security groups and the keys until they are deleted."),
    Rule(P.FORGET_COMPONENT, REQUIRES, P.REMOVE_CLOUD_OBJECTS,
         "The keys go last, so that the next run can finish a removal that was killed."),
    Rule(P.FORMER_GATEWAYS, AFTER, Only(P.SSH, on.control_plane), "Only the machines know that they were gateways."),
    Rule((P.FORMER_SETTINGS, P.FORMER_SECURITY_GROUPS), REQUIRES, (P.FORMER_WORKERS, P.FORMER_GATEWAYS),
         "A role keeps its ports and settings until it is handed over: a mount among them may hold the volumes."),
    Rule(P.FORMER_SETTINGS, REQUIRES, P.NODE_READY, "Settings are undone only after the node's update."),
    Rule(P.FORMER_SETTINGS, REQUIRES, P.FORMER_SETTINGS,
         "Settings are undone on one machine after another.", pairs=sequences.former_role_holders),

    # The end
    Rule(P.RECORD_ROLL_BACK, REQUIRES, (P.CLUSTER_HEALTHY, P.RECORD_VERSION, P.GATEWAY_ADDRESSES, P.REGISTRY_LOGIN,
         P.DOCKER_NODE_IMAGES, P.ACME_AGENT, P.STRAY_LEARNERS, P.LEAVE_ETCD, P.STOP_CONTROLLERS, P.STOP_API_SERVER,
         P.FORMER_WORKERS, P.FORMER_GATEWAYS, P.FORMER_SETTINGS),
         "All machines must have the old versions before newer ones count as an upgrade again."),
    Rule(P.SPREAD_REPLICAS, REQUIRES, P.CLUSTER_HEALTHY, "Spreading evicts pods, which needs a sound cluster."),
    Rule(P.SPREAD_REPLICAS, AFTER, tuple(phase for phase in P if phase is not P.SPREAD_REPLICAS),
         "Every other step may move pods, or wait for them.", across=_ALL_SITES),

    # Where the rules above leave the choice: the document's order of releases and pods
    Rule(Only(P.RELEASE, of.no_pod_network), AFTER, (P.NODE_READY, P.DNS, P.GATEWAY_ADDRESSES, _ADDONS),
         "A chart's pods and hooks need nodes, names, volumes and load balancers.", yields=True),
    Rule(Only(P.RELEASE, of.no_pod_network), AFTER, P.APPLICATION_READY,
         "A chart may use the pods before it.", pairs=sequences.pods_before_releases, yields=True),
    Rule((P.REMOVE_PODS, P.SERVICES), REQUIRES, _OBJECTS,
         "A pod may use every manifest and release that does not wait for it.", across=_ALL_NODES, yields=True),
    Rule((P.REMOVE_PODS, P.SERVICES), AFTER, P.RELEASE_READY,
         "A release that is not ready delays pods, but does not stop them.", across=_ALL_NODES, yields=True),

    # Where the rules above leave the choice: make before break
    Rule(P.FORMER_WORKERS, BEHIND, (Only(P.NODE_READY, on.worker_or_control_plane), P.LOST_VOLUMES),
         "Pods and volumes move only to workers that are ready.", yields=True),
    Rule(Only((P.DRAIN, P.MOVE_VOLUMES), on.handing_over_pods), BEHIND, Only(P.NODE_READY, on.taking_over_pods),
         "A machine has the role of a worker before another gives it up.", across=_ALL_NODES, yields=True),
    Rule(P.FORMER_WORKERS, BEHIND, Only(P.MOVE_VOLUMES, on.handing_over_pods),
         "The volumes of leaving machines move first, then those of the control planes that stay.", yields=True),
    Rule((P.UNPARK_VOLUMES, P.CLAIMS, P.INGRESS, P.CLUSTER_HEALTHY), AFTER, P.FORMER_WORKERS, yields=True,
         why="Before the handover, volumes could go to a control plane, and new ingress pods distrust its gateway."),
    Rule(P.FORMER_GATEWAYS, BEHIND, _PORTS_SERVED, "The new gateways serve before the old ones stop.", yields=True),
    Rule(P.SERVICES, AFTER, Only(P.CREATE, on.gateway, on.usable), when=when.control_planes_publish, yields=True,
         why="The pod's endpoints, which follow its Services, contain the gateways' addresses."),
    Rule(P.SERVED_BY_GATEWAYS, AFTER, Only(P.GATEWAY, on.usable), when=when.control_planes_publish, yields=True,
         why="This wait asks every gateway, while pods have waited only for the first control plane."),
    Rule(Only(P.DELETE_NODE, on.gateway), BEHIND, _PORTS_SERVED, when=when.control_planes_publish, across=_ALL_NODES,
         why="The control planes serve before a gateway goes.", yields=True),
    Rule(Only(P.DELETE_NODE, on.control_plane), BEHIND, _NEW_GATEWAYS,
         "A control plane that leaves may have published the ports so far.", across=_ALL_NODES, yields=True),
    Rule(Only(P.WORKLOAD, of.using_claims), AFTER, P.MOVE_VOLUMES, across=_ALL_NODES, yields=True,
         why="A new version is not judged, nor its data copied, while its volume moves."),
    Rule(P.WORKLOAD, AFTER, Only(P.NODE_READY, on.joining),
         "All replicas would go to the first worker that is ready, and stay there.", yields=True),
    Rule((Only(P.MANIFESTS, of.no_pod_network), P.INGRESS, P.DNS), AFTER, Only(P.NODE_READY, on.joining),
         "Their replicas, too, would all go to one worker.", when=when.spreading_system_pods, yields=True),
    Rule(P.DNS, AFTER, Only(P.NODE_READY, on.first_control_plane), when=when.spreading_system_pods, yields=True,
         why="Beside a single worker, the second replica of DNS runs on a control plane."),
    Rule(Only(P.DRAIN, on.worker, on.working), BEHIND, Only(P.NODE_READY, on.joining, on.absent),
         "No worker that works leaves while its successor may still fail.", across=_ALL_NODES, yields=True),
    Rule(Only(P.DRAIN, on.worker, on.working), AFTER, Only(P.NODE_READY, on.joining),
         "A worker that is being repaired may take some of the drained pods.", across=_ALL_NODES, yields=True),
    Rule(Only((P.DRAIN, P.DELETE_NODE), on.gateway, on.working), BEHIND, _NEW_GATEWAYS,
         "No gateway that works leaves while its successor may still fail.", across=_ALL_NODES, yields=True),
)
