# Who changed what in the cluster, and who read what is confidential. The first rule that matches decides.
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
omitManagedFields: true
rules:
  # Heartbeats, events, questions about rights, and what daemons report about what they run.
  - level: None
    resources:
      - {group: coordination.k8s.io, resources: [leases]}
      - {group: "", resources: [events]}
      - {group: events.k8s.io}
      - {group: authorization.k8s.io}
  - level: None
    userGroups: ["system:nodes", "system:serviceaccounts:kube-system"]
    resources:
      - {group: "", resources: ["*/status", endpoints]}
      - {group: apps, resources: ["*/status"]}
      - {group: autoscaling, resources: ["*/status"]}
      - {group: batch, resources: ["*/status"]}
      - {group: policy, resources: ["*/status"]}
      - {group: discovery.k8s.io}
  # What the cluster's own daemons read.
  - level: None
    userGroups: ["system:nodes"]
    verbs: [get, list, watch]
  - level: None
    users: ["system:apiserver", "system:kube-controller-manager", "system:kube-scheduler", "system:kube-proxy"]
    verbs: [get, list, watch]
  - level: None
    resources:
      - {group: authentication.k8s.io, resources: [tokenreviews]}

  # Confidential: who read or changed it, or entered a pod, but never the content.
  - level: Metadata
    resources:
      - {group: "", resources: [secrets, serviceaccounts/token]}
      - {group: "", resources: [pods/exec, pods/attach, pods/portforward, pods/proxy, services/proxy, nodes/proxy]}

  # Other reading, health checks and discovery.
  - level: None
    verbs: [get, list, watch]
  - level: None
    nonResourceURLs: ["*"]

  # Changes without their content: it can be confidential, or is that of the user for whom a controller acts.
  - level: Metadata
    resources:
      - {group: "", resources: [configmaps]}
  - level: Metadata
    userGroups: ["system:nodes", "system:serviceaccounts:kube-system"]
  - level: Metadata
    users: ["system:apiserver", "system:kube-controller-manager", "system:kube-scheduler"]

  # Changes with their content; that of custom resources can contain secrets.
  - level: Request
    resources:
      - {group: ""}
      - {group: admissionregistration.k8s.io}
      - {group: apiextensions.k8s.io}
      - {group: apiregistration.k8s.io}
      - {group: apps}
      - {group: autoscaling}
      - {group: batch}
      - {group: certificates.k8s.io}
      - {group: networking.k8s.io}
      - {group: node.k8s.io}
      - {group: policy}
      - {group: rbac.authorization.k8s.io}
      - {group: scheduling.k8s.io}
      - {group: storage.k8s.io}
  - level: Metadata
