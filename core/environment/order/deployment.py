"""The order of a deployment, from top to bottom; restores, rotations, scalings and repairs are deployments, too.

`Rule(A, REQUIRES, B)`: A starts when B has succeeded. `AFTER`: when B has ended, even if it failed. `BEHIND`: A changes
nothing until B has succeeded. See `Rule` for the rest, and `tests/rendered/graphs` for the resulting graphs.
"""

from __future__ import annotations

from core.environment.order import application_filters as of
from core.environment.order import conditions as when
from core.environment.order import node_filters as on
from core.environment.order import sequences
from core.environment.order.rule import AFTER, BEHIND, REQUIRES, Only, Rule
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
_FIT_FOR_PODS = (Only(P.GATEWAY, on.publishing), Only(P.DRAIN, on.not_last_gateway), P.REGISTRY_LOGIN,
                 Only(P.KUBELET, on.answering, on.with_logins))
_PORTS_SERVED = (Only((P.GATEWAY, P.NODE_READY), on.gateway, on.usable), P.GATEWAY_ADDRESSES, P.OPEN_PORTS, P.INGRESS,
                 P.SERVED_BY_GATEWAYS)
_NEW_GATEWAYS = Only((P.GATEWAY, P.NODE_READY), on.gateway, on.absent)

DEPLOYMENT_RULES = (
    # Machines
    Rule((P.CREATE, P.FORMER_SECURITY_GROUPS), REQUIRES, P.CLOUD_NETWORK, "Servers need their security groups."),
    Rule((P.SSH, P.CERTIFICATES), REQUIRES, (P.CREATE, P.AUTHORITIES),
         "Both need the address. The authorities sign certificates, and the machine's mark of ownership names one."),
    Rule((P.PROXY, P.SYSTEM), REQUIRES, P.SSH, "That step checks the machine and marks it as ours before any change."),
    Rule(P.SYSTEM, REQUIRES, P.PROXY, "apt needs the proxy."),
    Rule((P.SETTINGS, P.SETTINGS_WARNING, _ON_PREPARED_MACHINE), REQUIRES, P.SYSTEM, "They use its packages."),
    Rule(_ON_PREPARED_MACHINE, REQUIRES, (Only(P.SETTINGS, on.not_in_service), P.SETTINGS_WARNING),
         "Settings may mount a disk for etcd or volumes. On a node in service, they wait for its update instead."),
    Rule((P.RUNTIME, P.DOCKER_ENGINE), REQUIRES, P.SETTINGS, "A drop-in that stops the runtime can be taken back."),
    Rule((P.ETCD, P.RESTORE_ETCD, _PROGRAMS, P.API_BALANCER, _API_CLIENTS), REQUIRES, P.CERTIFICATES,
         "A daemon's desired state includes the node's certificates."),

    # Programs and images, which are sent early so that a slow line is never idle
    Rule(P.KUBELET, REQUIRES, P.NODE_PROGRAMS, "Otherwise, both steps would install the same programs at once."),
    Rule(P.GATEWAY, REQUIRES, P.NODE_PROGRAMS, "That step installs HAProxy."),
    Rule((P.EARLY_API_SERVER, P.CONTROL_PLANE), REQUIRES, P.API_PROGRAMS, "That step installs the API server."),
    Rule(P.CONTROL_PLANE, REQUIRES, P.CONTROLLER_PROGRAMS, "That step installs the controllers."),
    Rule(P.POD_NETWORK, REQUIRES, (P.CALICO_PROGRAMS, P.NODE_IMAGES), "These are its programs and images."),
    Rule((Only(P.NODE_IMAGES, on.late_images), Only(P.DOCKER_NODE_IMAGES, on.late_docker_images)), REQUIRES, P.RUNTIME,
         "The runtime takes the images, and may first have to learn of a new mirror."),
    Rule((P.NODE_IMAGES, P.DOCKER_NODE_IMAGES), REQUIRES, P.SSH, "The runtime of a node in service runs already."),
    Rule(P.KUBELET, REQUIRES, P.NODE_IMAGES, "There is no registry to pull from.", when=when.bundle),
    Rule(P.KUBELET, AFTER, P.DOCKER_NODE_IMAGES, "Docker would look for these images in their own registries."),
    Rule(P.NODE_UPDATE, REQUIRES, Only(P.NODE_IMAGES, on.early_images), "No node is drained and left without images."),
    Rule(P.RBAC, AFTER, (Only(P.NODE_IMAGES, on.early_images), Only(P.DOCKER_NODE_IMAGES, on.early_docker_images)),
         "Every drain and object follows this step, and no pod may need an image that a node in service lacks."),

    # Fences against hosts that were released while they did not answer
    Rule((Only(P.CREATE, on.absent), P.FENCE), AFTER, P.RETURNED_HOSTS, "A host that is cleaned up is free again."),
    Rule(P.FENCE, AFTER, Only(P.SSH, on.absent), "A new machine may have a fenced address.", across=_ALL_NODES),
    Rule(Only((P.ETCD, P.KUBELET), on.absent), AFTER, Only(P.FENCE, on.reachable),
         "The fences must admit a new machine before it joins.", across=_ALL_NODES),
    Rule(P.NEW_FENCE, REQUIRES, Only(P.DELETE_MACHINE, on.absent), "That step records the host.", across=_ALL_NODES),
    Rule(P.NEW_FENCE, AFTER, P.FENCE, "Both write the same rules.", across=_ALL_NODES),
    Rule(P.FORGET_FENCES, REQUIRES, P.FENCE, "The record goes when no machine has the fence any more."),
    Rule(P.FORGET_FENCES, AFTER, Only(P.DELETE_MACHINE, on.absent), "That step adds to the record."),

    # An upgrade
    Rule(P.PREPARE_UPGRADE, AFTER, P.SSH, "It downloads for the machines that answer, and takes a snapshot."),
    Rule((P.RUNTIME, P.ETCD), REQUIRES, P.PREPARE_UPGRADE, "No program changes before that; the others follow etcd."),
    Rule(P.KUBELET, BEHIND, Only(P.CONTROL_PLANE, on.reachable), when=when.upgrading, across=_ALL_NODES,
         why="No kubelet may be newer than an API server (kubernetes.io, version skew policy)."),

    # A restore
    Rule((P.UNPACK_VOLUMES, P.SWAP_VOLUMES), REQUIRES, P.DOCKER_ENGINE, "Docker says where a volume's data is."),
    Rule(P.RECORD_UNPACKED, REQUIRES, P.UNPACK_VOLUMES, "This is the point of no return, so all data must be there."),
    Rule(P.SWAP_VOLUMES, REQUIRES, P.RECORD_UNPACKED, "From that record on, any later run finishes the restore."),
    Rule(P.RUNTIME, AFTER, P.SWAP_VOLUMES, "The swap asks containerd who uses a volume, and a starting one fails."),
    Rule(P.RECORD_SWAPPED, REQUIRES, P.SWAP_VOLUMES, "It deletes the record that makes later runs swap."),
    Rule((P.RESTORE_ETCD, P.RESUME_VOLUMES), REQUIRES, P.RECORD_SWAPPED, "No pod may start on the former data."),
    Rule(P.RESUME_VOLUMES, REQUIRES, P.RESTORE_ETCD, "No pod may start on etcd's former state.", across=_ALL_NODES),
    Rule((P.ETCD, P.STRAY_LEARNERS, P.RECORD_RESTORE), REQUIRES, (P.RESTORE_ETCD, P.RESUME_VOLUMES),
         "The cluster goes on from the restored member and volumes.", when=when.restoring_etcd, across=_ALL_NODES),
    Rule(P.REMOVE_CONTAINERS, REQUIRES, P.RESUME_VOLUMES, "Containers change only once they have the restored data."),
    Rule(P.START_KUBELETS, AFTER, (P.RESTORE_ETCD, P.LOST_VOLUMES),
         "The restore stops them until volumes are bound to their data. They start even if it fails."),
    Rule(P.KUBELET, AFTER, P.START_KUBELETS, "All kubelets start at once, not each in its node's update."),

    # etcd
    Rule(P.ETCD, REQUIRES, Only(P.SSH, on.voter), "The bootstrap names all.", when=when.new_cluster, across=_ALL_NODES),
    Rule(P.ETCD, REQUIRES, Only(P.SSH, on.first_control_plane),
         "Members are listed and added through that machine.", when=when.existing_cluster, across=_ALL_NODES),
    Rule(P.ETCD, REQUIRES, P.ETCD, "Voters restart one at a time, for the quorum.", pairs=sequences.staying_voters),
    Rule((P.ETCD, P.LEAVE_ETCD), REQUIRES, (P.ETCD, P.LEAVE_ETCD, P.STRAY_LEARNERS),
         "etcd takes one change of its members at a time, and one learner.", pairs=sequences.membership_changes),
    Rule(P.ETCD, REQUIRES, P.LEAVE_ETCD, "A member leaves before its data is removed, or before it joins anew."),
    Rule(P.ETCD_ACCESS, REQUIRES, Only(P.ETCD, on.first_control_plane), "It needs an etcd that answers."),

    # The control plane
    Rule(P.RECORD_OPTIONS, REQUIRES, P.ETCD_ACCESS, "The options are fixed from the moment that etcd may keep data."),
    Rule((P.EARLY_API_SERVER, P.CONTROL_PLANE, P.STOP_CONTROLLERS, P.FLANNEL_SETTINGS), REQUIRES, P.RECORD_OPTIONS,
         "Nothing is stored in etcd before its access control is on and the options that cannot change are recorded."),
    Rule((P.EARLY_API_SERVER, P.CONTROL_PLANE), REQUIRES, P.ETCD, "An API server uses the etcd on its own machine."),
    Rule(P.CONTROL_PLANE, REQUIRES, P.EARLY_API_SERVER, "It adds the controllers, whose programs come later."),
    Rule((P.EARLY_API_SERVER, P.CONTROL_PLANE), AFTER, P.STOP_CONTROLLERS,
         "The controllers of a single control plane elect no leader, and must run alone.", across=_ALL_NODES),
    Rule(P.CONTROL_PLANE, REQUIRES, P.CONTROL_PLANE, "The first one switches the election on before others join.",
         when=when.machines_answer, pairs=sequences.first_control_plane_and_others),
    Rule(P.CONTROL_PLANE, BEHIND, P.CONTROL_PLANE, "The API stays up.", pairs=sequences.serving_control_planes),
    Rule(P.API_READY, REQUIRES, Only(_API_SERVER, on.first_control_plane), "One will do; a dead one delays nothing."),
    Rule((P.RBAC, P.RECORD_VERSION, P.DRAIN), REQUIRES, P.API_READY, "They need an API that answers."),
    Rule((_API_CLIENTS, P.RECREATE_NODE, P.GATEWAY_ADDRESSES, P.REGISTRY_LOGIN, P.DNS, P.CALICO_CONTROLLERS, _ADDONS,
          P.BIND_VOLUMES, P.FORMER_NODES, P.FORMER_WORKERS, P.REMOVE_OBJECTS), REQUIRES, P.RBAC,
         "That step gives the daemons their rights, and everything else that uses the API follows it."),

    # Local volumes
    Rule(P.BIND_VOLUMES, AFTER, Only(P.SSH, on.absent), "A machine that is started again may have the data."),
    Rule(P.LOST_VOLUMES, REQUIRES, P.BIND_VOLUMES, "A volume is lost only if no machine has its data."),
    Rule((Only(P.KUBELET, on.absent), P.DRAIN, P.UNPARK_VOLUMES), REQUIRES, P.LOST_VOLUMES,
         "A pod that starts before would get an empty directory, which then passes for its data."),
    Rule(P.KUBELET, AFTER, P.LOST_VOLUMES, "No pod may start on a node that its data has left."),
    Rule(P.MOVE_VOLUMES, AFTER, Only(P.NODE_READY, on.worker, on.absent),
         "A new worker may be the one to take them.", when=when.keeping_volumes, across=_ALL_NODES),
    Rule(P.UNPARK_VOLUMES, AFTER, (Only(P.NODE_READY, on.usable), P.MOVE_VOLUMES), "Volumes go to ready nodes."),
    Rule(P.UNPARK_VOLUMES, AFTER, Only(P.MANIFESTS, of.before_releases),
         "Their selectors say where pods can run. Later ones do not count: a release may be waiting for the volume."),
    Rule((P.CLUSTER_HEALTHY, P.RELEASE_READY, Only(P.APPLICATION_READY, of.using_claims)), AFTER, P.UNPARK_VOLUMES,
         "A pod cannot become ready while its volume is parked."),

    # Nodes, their network and the gateways
    Rule((P.API_BALANCER, P.KUBELET, P.GATEWAY), REQUIRES, P.RUNTIME, "A node's daemons start after its runtime."),
    Rule((P.KUBELET, P.GATEWAY), REQUIRES, P.API_BALANCER, "They reach the API servers through it."),
    Rule((P.NODE_UPDATE, P.KUBELET), REQUIRES, _API_SERVER, "Daemons on a control plane use its own API server."),
    Rule(P.GATEWAY, REQUIRES, P.CONTROL_PLANE, "The agent on a control plane uses its own API server."),
    Rule((P.NODE_UPDATE, P.API_BALANCER, P.POD_NETWORK), REQUIRES, Only(P.CREATE, on.control_plane, on.without_address),
         "Their settings list the addresses of all control planes.", across=_ALL_NODES),
    Rule((P.NODE_UPDATE, P.API_BALANCER, P.POD_NETWORK), AFTER, Only(P.CREATE, on.control_plane),
         "A control plane that is created again may get another address, or stay lost.", across=_ALL_NODES),
    Rule(P.RECREATE_NODE, REQUIRES, P.CREATE, "It compares the Node object with the server's id."),
    Rule(_API_CLIENTS, REQUIRES, P.RECREATE_NODE, "A kubelet cannot change the provider id of its Node object."),
    Rule(P.POD_NETWORK, REQUIRES, P.KUBELET, "Calico deletes the nodes that Kubernetes does not know."),
    Rule((P.NODE_UPDATE, P.POD_NETWORK), REQUIRES, P.FLANNEL_SETTINGS, "flanneld waits for them."),
    Rule(P.CALICO_SETTINGS, REQUIRES, Only(P.CALICO_PROGRAMS, on.first_control_plane), "calicoctl writes them."),
    Rule(P.CALICO_SETTINGS, REQUIRES, Only(_API_SERVER, on.first_control_plane),
         "Written this early, they let the controllers start beside calico-node.", when=when.new_cluster),
    Rule((P.NODE_UPDATE, P.POD_NETWORK), REQUIRES, P.CALICO_SETTINGS, "Both install calicoctl.", when=when.new_cluster),
    Rule(P.CALICO_SETTINGS, REQUIRES, Only(P.POD_NETWORK, on.first_control_plane),
         "That step brings calicoctl up to date.", when=when.existing_cluster),
    Rule(P.CALICO_CONTROLLERS, REQUIRES, P.CALICO_SETTINGS, "They read their settings when they start."),
    Rule((P.CUSTOM_NETWORK, P.NODE_READY), REQUIRES, P.POD_NETWORK, "A node is not ready without its network."),
    Rule(P.NODE_READY, REQUIRES, P.CUSTOM_NETWORK, "That step can say why the network's pods do not run."),
    Rule(P.NODE_READY, REQUIRES, Only(P.CONTROL_PLANE, on.first_control_plane),
         "A controller removes a new node's taints.", when=when.early_api, across=_ALL_NODES),
    Rule(P.GATEWAY_ADDRESSES, REQUIRES, Only(P.CREATE, on.gateway), "It lists their addresses."),

    # The rolling update of the nodes that are in service
    Rule(_RESTARTS, REQUIRES, P.NODE_UPDATE, "That step marks the node, and drains it if its changes need that."),
    Rule(P.NODE_READY, REQUIRES, Only(_RESTARTS, on.in_service), "It ends the update, and uncordons the node."),
    Rule(Only(_ROLLED, on.first_batch), BEHIND, Only(P.CONTROL_PLANE, on.in_service),
         "No kubelet may be newer than an API server.", across=_ALL_NODES),
    Rule(_ROLLED, BEHIND, P.NODE_READY, "No batch follows one that stays away.", pairs=sequences.batches),

    # Add-ons
    Rule(P.CLOUD_LOGIN, REQUIRES, P.AUTHORITIES, "Its secret is kept with the cluster's keys."),
    Rule(P.CLOUD_CREDENTIALS, REQUIRES, P.CLOUD_LOGIN, "It writes the login to the control planes."),
    Rule(Only(_ADDONS, of.enabled_addon), REQUIRES, Only(P.NODE_READY, on.first_control_plane), "Pods need a node."),
    Rule(Only(_ADDONS, of.enabled_addon), AFTER, Only(P.NODE_READY, on.control_plane, on.reachable),
         "A new pod on a node that is about to be drained would only have to move again."),
    Rule(Only(_ADDONS, of.enabled_addon, of.cloud_service), REQUIRES, Only(P.CLOUD_CREDENTIALS, on.first_control_plane),
         "Its pods read the login from their machine."),
    Rule(Only(_ADDONS, of.enabled_addon, of.cloud_service), AFTER, Only(P.CLOUD_CREDENTIALS, on.reachable),
         "Its pods may run on any control plane."),
    Rule((_ADDONS, P.CLOUD_LOGIN), AFTER, P.REMOVE_OBJECTS, "An add-on may take the place of objects that go."),
    Rule(P.ACME_OBJECTS, REQUIRES, P.GATEWAY_ADDRESSES, "They contain the gateways' addresses."),
    Rule(P.ACME_AGENT, REQUIRES, (P.ACME_OBJECTS, P.SSH), "It must have the home's certificates before it orders."),
    Rule(P.ACME_AGENT, REQUIRES, (P.CONTROL_PLANE, P.POD_NETWORK),
         "The node comes first on a slow line or a small machine.", when=when.acme),

    # Nodes that leave
    Rule(P.DRAIN, REQUIRES, P.DELETE_MACHINE, "Nodes leave one after another.", pairs=sequences.leaving_nodes),
    Rule(Only(P.DRAIN, on.control_plane), REQUIRES, Only((P.POD_NETWORK, P.GATEWAY), on.reachable),
         "After these steps, no other machine uses a control plane that leaves.", across=_ALL_NODES),
    Rule((P.MOVE_VOLUMES, P.STOP_API_SERVER), REQUIRES, P.DRAIN, "The pods go first."),
    Rule(P.STOP_API_SERVER, REQUIRES, Only(P.MOVE_VOLUMES, on.sparing_pods), "The kubelet needs it to stop pods."),
    Rule(Only(P.LEAVE_ETCD, on.not_lost, on.etcd_up), REQUIRES, (P.DRAIN, P.STOP_API_SERVER),
         "The machine's API server uses this member. A lost machine cannot be drained, and leaves etcd first."),
    Rule(Only(P.LEAVE_ETCD, on.not_lost, on.etcd_down), REQUIRES, (P.DRAIN, P.STOP_API_SERVER), yields=True,
         why="A member that is down leaves before all others, for the quorum; its drain may have to wait for those."),
    Rule(P.DELETE_NODE, REQUIRES, (P.MOVE_VOLUMES, Only(P.STOP_API_SERVER, on.not_lost), P.LEAVE_ETCD),
         "The node goes only when its data, its API server and its vote are gone."),
    Rule(P.FREE_POD_ADDRESSES, REQUIRES, P.DELETE_NODE, "Until then, its pods may have these addresses."),
    Rule(P.DELETE_MACHINE, REQUIRES, P.FREE_POD_ADDRESSES, "While the machine's record exists, a killed run goes on."),
    Rule(P.CLUSTER_HEALTHY, REQUIRES, (P.ETCD, P.NODE_READY, P.GATEWAY, P.DNS, P.CALICO_CONTROLLERS, P.DELETE_MACHINE),
         "The conditions are about these."),

    # Manifests and releases
    Rule(P.REGISTRY_LOGIN, REQUIRES, P.NAMESPACE, "In a kubeconfig's cluster, it is a Secret in that namespace."),
    Rule(P.REMOVE_OBJECTS, REQUIRES, Only(P.CONTROL_PLANE, on.first_control_plane), "Applications need controllers."),
    Rule(P.REMOVE_OBJECTS, REQUIRES, _FIT_FOR_PODS, when=when.built_in_network,
         why="Pods need gateways and logins, and should not start on a node that is about to be drained."),
    Rule((_OBJECTS, P.REMOVE_PODS), REQUIRES, P.REMOVE_OBJECTS, "What has left the document frees its names first."),
    Rule(_OBJECTS, REQUIRES, _OBJECTS, "The document's order decides.", pairs=sequences.manifests_and_releases),
    Rule(_OTHER_OBJECTS, AFTER, P.RELEASE_READY, pairs=sequences.manifests_and_releases,
         why="A release that is not ready delays the next component, but does not stop it: that may be what it lacks."),
    Rule(P.RELEASE_READY, REQUIRES, P.RELEASE, "It waits for the release's workloads."),
    Rule(Only(P.MANIFESTS, of.no_pod_network), REQUIRES, _ADDONS,
         "Its objects need the add-on, or take its place.", pairs=sequences.addons_of_manifests),
    Rule((_OTHER_OBJECTS, P.WORKLOAD), AFTER, Only(P.DOCKER_NODE_IMAGES, on.worker),
         "A kubelet would look for their images in other registries than the mirror.", when=when.mirror),

    # A custom network waits for no node, so that a broken one never holds back its own correction
    Rule(Only(P.CUSTOM_NETWORK, on.not_in_service), REQUIRES, _NETWORK_OBJECTS, "It waits for their pods."),
    Rule(P.NODE_UPDATE, AFTER, _NETWORK_OBJECTS, "A drain needs a network that works.", when=when.custom_network),
    Rule((_OTHER_OBJECTS, P.RELEASE_READY, P.REMOVE_PODS), REQUIRES,
         (_FIT_FOR_PODS, Only(P.NODE_READY, on.first_control_plane)),
         "All other applications need a cluster that is fit for pods.", when=when.custom_network),
    Rule((_OTHER_OBJECTS, P.RELEASE_READY, P.REMOVE_PODS), AFTER, P.CUSTOM_NETWORK, "Their pods need the network."),

    # Pods
    Rule(P.REMOVE_PODS, REQUIRES, Only(P.MANIFESTS, of.before_releases), "Pods may need their classes and accounts."),
    Rule(P.SERVICES, REQUIRES, P.REMOVE_PODS, "Pods that have left the document free their ports first."),
    Rule(P.PUBLISH, REQUIRES, P.SERVICES, "That step also checks all of the pod's names, before anything is made."),
    Rule(Only(P.PUBLISH, of.host_names), REQUIRES, P.INGRESS, "An Ingress needs its controller."),
    Rule(P.CLAIMS, REQUIRES, P.PUBLISH, "A pod whose ports are refused gets no volumes."),
    Rule(Only(P.CLAIMS, of.creating_claims), REQUIRES, (P.STORAGE, P.CINDER), "A claim gets its class for good."),
    Rule(P.SECRETS_AND_FILES, REQUIRES, P.CLAIMS, "A pod whose claims are refused keeps its secrets and files."),
    Rule(P.POLICIES, REQUIRES, P.SECRETS_AND_FILES, "The steps of a pod stop at the first that fails."),
    Rule((P.START_HOOK, P.WORKLOAD), REQUIRES, P.POLICIES, "The pods start with all that they need."),
    Rule(Only(P.WORKLOAD, of.bare_pod), AFTER, P.NODE_READY, "A forced drain deletes it.", when=when.forced_drains),
    Rule(P.APPLICATION_READY, AFTER, Only(P.NODE_READY, on.recorded),
         "The pods of a lost machine keep their last status for 40 s, or until its successor's kubelet reports."),

    # Docker hosts
    Rule(P.CREATE, REQUIRES, P.LOST_DOCKER_VOLUMES, "It records the former machine before the new one takes its name."),
    Rule((P.LIVENESS_CHECKS, P.MOVE_VOLUMES), REQUIRES, P.DOCKER_ENGINE, "Both use the engine."),
    Rule(P.REMOVE_CONTAINERS, REQUIRES, (P.DOCKER_ENGINE, P.LIVENESS_CHECKS), "Applications need both."),
    Rule(P.DOCKER_NETWORK, REQUIRES, P.REMOVE_CONTAINERS, "Undeclared containers free their ports and the network."),
    Rule(_RESTARTS, BEHIND, _RESTARTS, when=when.docker_host, across=_ALL_SITES, pairs=sequences.serving_hosts,
         why="Engines restart one host after another. A restore of volumes needs all before any network.", yields=True),
    Rule(P.CONTAINER_IMAGE, REQUIRES, P.DOCKER_NETWORK, "No application changes before the host is as declared."),
    Rule(P.MOVE_VOLUMES, AFTER, P.CONTAINER_IMAGE, "The move stops the applications, so the downloads come first."),
    Rule((P.START_HOOK, P.CONTAINER), REQUIRES, P.CONTAINER_IMAGE, "No container stops before its image is there."),
    Rule(P.CONTAINER, REQUIRES, P.MOVE_VOLUMES, "It would start on an empty volume."),

    # Applications, in pods and on Docker hosts
    Rule((P.SECRETS_AND_FILES, P.START_HOOK, P.CONTAINER), REQUIRES, P.ENDPOINTS,
         "Variables contain the addresses of other applications.", across=_ALL_SITES, pairs=sequences.connections),
    Rule((P.WORKLOAD, P.CONTAINER), REQUIRES, P.START_HOOK, "The hook runs before the installation."),
    Rule(P.APPLICATION_READY, REQUIRES, (P.WORKLOAD, P.CONTAINER), "It waits for these."),
    Rule((P.INGRESS_ADDRESSES, P.EXTERNAL_ADDRESSES, P.ENDPOINTS), REQUIRES, P.APPLICATION_READY,
         "Those who connect to an application wait for its endpoints, and so until it is ready."),
    Rule(P.ENDPOINTS, REQUIRES, (P.INGRESS_ADDRESSES, P.EXTERNAL_ADDRESSES), "They contain these addresses."),
    Rule((P.FINISH_HOOK, P.SERVED_BY_GATEWAYS), REQUIRES, P.ENDPOINTS, "Both read the recorded endpoints."),
    Rule(P.OPEN_PORTS, REQUIRES, (P.ENDPOINTS, P.REMOVE_PODS, P.REMOVE_CONTAINERS), "It opens exactly their ports."),
    Rule(P.HOST_CERTIFICATES, REQUIRES, (P.ACME_OBJECTS, Only(P.PUBLISH, of.host_names), P.OPEN_PORTS),
         "The authority must reach the host names."),
    Rule(P.HOST_CERTIFICATES, AFTER, Only(P.ACME_AGENT, on.reachable), "Any one agent can order them."),

    # Components and roles that have left the document
    Rule((P.CONFIRM_REMOVAL, P.DELETE_MACHINE), REQUIRES, P.MOVE_VOLUMES,
         "A machine goes only when its volumes have moved.", across=_ALL_SITES, pairs=sequences.heirs_of_volumes),
    Rule((P.LAST_SNAPSHOT, P.DELETE_MACHINE), REQUIRES, P.CONFIRM_REMOVAL, "That step carries the losses to accept."),
    Rule(P.DELETE_MACHINE, REQUIRES, P.LAST_SNAPSHOT, "The snapshot goes to the trash with the keys."),
    Rule((P.REMOVE_CLOUD_OBJECTS, P.FORGET_COMPONENT), REQUIRES, P.DELETE_MACHINE, "Machines use groups and keys."),
    Rule(P.FORGET_COMPONENT, REQUIRES, P.REMOVE_CLOUD_OBJECTS, "While the keys exist, a killed run goes on."),
    Rule(P.FORMER_GATEWAYS, AFTER, Only(P.SSH, on.control_plane), "Only the machines know that they were gateways."),
    Rule((P.FORMER_SETTINGS, P.FORMER_SECURITY_GROUPS), REQUIRES, (P.FORMER_WORKERS, P.FORMER_GATEWAYS),
         "A role keeps its ports and settings until it is handed over: a mount among them may hold the volumes."),
    Rule(P.FORMER_SETTINGS, REQUIRES, P.NODE_READY, "Its update is over by then."),
    Rule(P.FORMER_SETTINGS, REQUIRES, P.FORMER_SETTINGS, "One at a time.", pairs=sequences.former_role_holders),

    # The end
    Rule(P.RECORD_ROLL_BACK, REQUIRES,
         (P.CLUSTER_HEALTHY, P.RECORD_VERSION, P.GATEWAY_ADDRESSES, P.REGISTRY_LOGIN, P.DOCKER_NODE_IMAGES,
          P.ACME_AGENT, P.STRAY_LEARNERS, P.LEAVE_ETCD, P.STOP_CONTROLLERS, P.STOP_API_SERVER, P.FORMER_WORKERS,
          P.FORMER_GATEWAYS, P.FORMER_SETTINGS),
         "All machines must have the old versions before newer ones count as an upgrade again."),
    Rule(P.SPREAD_REPLICAS, REQUIRES, P.CLUSTER_HEALTHY, "It evicts pods, which only a sound cluster can afford."),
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
    Rule(P.FORMER_WORKERS, BEHIND, Only(P.MOVE_VOLUMES, on.handing_over_pods), "Volumes move in turn.", yields=True),
    Rule((P.UNPARK_VOLUMES, P.CLAIMS, P.INGRESS, P.CLUSTER_HEALTHY), AFTER, P.FORMER_WORKERS, yields=True,
         why="Volumes would go to a control plane, and the ingress controller distrusts a gateway on its own machine."),
    Rule(P.FORMER_GATEWAYS, BEHIND, _PORTS_SERVED, "The new gateways serve before the old ones stop.", yields=True),
    Rule(P.SERVICES, AFTER, Only(P.CREATE, on.gateway, on.usable),
         "They contain the gateways' addresses.", when=when.control_planes_publish, yields=True),
    Rule(P.SERVED_BY_GATEWAYS, AFTER, Only(P.GATEWAY, on.usable),
         "It asks every gateway, and pods wait only for the first.", when=when.control_planes_publish, yields=True),
    Rule(Only(P.DELETE_NODE, on.gateway), BEHIND, _PORTS_SERVED, "The control planes serve before a gateway goes.",
         when=when.control_planes_publish, across=_ALL_NODES, yields=True),
    Rule(Only(P.DELETE_NODE, on.control_plane), BEHIND, _NEW_GATEWAYS,
         "It may have published the ports so far.", across=_ALL_NODES, yields=True),
    Rule(P.WORKLOAD, AFTER, Only(P.NODE_READY, on.joining),
         "All replicas would go to the first worker that is ready, and stay there.", yields=True),
    Rule((Only(P.MANIFESTS, of.no_pod_network), P.INGRESS, P.DNS), AFTER, Only(P.NODE_READY, on.joining),
         "Their replicas, too, would all go to one worker.", when=when.spreading_system_pods, yields=True),
    Rule(P.DNS, AFTER, Only(P.NODE_READY, on.first_control_plane),
         "Beside a single worker, its second replica runs there.", when=when.spreading_system_pods, yields=True),
    Rule(Only(P.DRAIN, on.worker, on.working), BEHIND, Only(P.NODE_READY, on.joining, on.absent),
         "No worker that works leaves while its successor may still fail.", across=_ALL_NODES, yields=True),
    Rule(Only(P.DRAIN, on.worker, on.working), AFTER, Only(P.NODE_READY, on.joining),
         "A worker that is being repaired may take some of its pods.", across=_ALL_NODES, yields=True),
    Rule(Only((P.DRAIN, P.DELETE_NODE), on.gateway, on.working), BEHIND, _NEW_GATEWAYS,
         "No gateway that works leaves while its successor may still fail.", across=_ALL_NODES, yields=True),
)
