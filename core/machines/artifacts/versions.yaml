# Which releases belong together, and where each is published.
#
# Sources: Kubernetes' changelogs (which releases exist) and kubeadm's constants (etcd, CoreDNS, pause), containerd's
# support matrix, kubespray's checksum table, etcd's releases. A cluster goes up from row to row, so nothing in
# a row may be older than in the row of the minor before. The tests may build an older patch version of Kubernetes.
# `openstack` is cloud-provider-openstack, and the versions of CSI's helpers are those in its manifests.

kubernetes:
  "1.37":
    kubernetes: 1.37.3
    etcd: 3.7.5
    containerd: 2.3.9
    runc: 1.4.5
    cri-dockerd: 0.3.25
    cni-plugins: 1.9.1
    crictl: 1.36.0
    calico: 3.31.7
    flannel: 0.28.11
    flannel-cni: 1.9.1-flannel1
    coredns: 1.14.7
    metrics-server: 0.8.1
    local-path: 0.0.37
    busybox: "1.37"
    traefik: 3.7.23
    lego: 5.7.0
    pause: 3.10.2
    openstack: 1.36.0
    csi-provisioner: 5.3.0
    csi-attacher: 4.10.0
    csi-resizer: 1.14.0
    csi-snapshotter: 8.4.0
    csi-registrar: 2.15.0
    csi-liveness: 2.17.0
  "1.36":
    kubernetes: 1.36.8
    etcd: 3.6.18
    containerd: 2.3.9
    runc: 1.4.5
    cri-dockerd: 0.3.25
    cni-plugins: 1.9.1
    crictl: 1.36.0
    calico: 3.31.7
    flannel: 0.28.11
    flannel-cni: 1.9.1-flannel1
    coredns: 1.14.7
    metrics-server: 0.8.1
    local-path: 0.0.37
    busybox: "1.37"
    traefik: 3.7.23
    lego: 5.7.0
    pause: 3.10.2
    openstack: 1.36.0
    csi-provisioner: 5.3.0
    csi-attacher: 4.10.0
    csi-resizer: 1.14.0
    csi-snapshotter: 8.4.0
    csi-registrar: 2.15.0
    csi-liveness: 2.17.0
  "1.35":
    kubernetes: 1.35.12
    etcd: 3.6.18
    containerd: 2.3.9
    runc: 1.4.5
    cri-dockerd: 0.3.25
    cni-plugins: 1.9.1
    crictl: 1.35.0
    calico: 3.31.7
    flannel: 0.28.11
    flannel-cni: 1.9.1-flannel1
    coredns: 1.12.4
    metrics-server: 0.8.1
    local-path: 0.0.37
    busybox: "1.37"
    traefik: 3.7.23
    lego: 5.7.0
    pause: 3.10.1
    openstack: 1.35.0
    csi-provisioner: 5.3.0
    csi-attacher: 4.10.0
    csi-resizer: 1.14.0
    csi-snapshotter: 8.4.0
    csi-registrar: 2.15.0
    csi-liveness: 2.17.0

# What users' workloads, manifests and dashboards lose with a minor version: the plan of an upgrade shows it. Alpha APIs
# are left out, since no API server here serves them. Which API versions end is in the files
# zz_generated.prerelease-lifecycle.go of k8s.io/api; an API server of that minor does not serve them any more
# (apiserver, pkg/server/deleted_kinds.go).
removals:
  "1.36":
    - what: "volumes of type gitRepo: pods with one do not start; clone in an init container instead"
      source: https://github.com/kubernetes/kubernetes/pull/136400
    - what: "the built-in volume plugin of Portworx: its volumes need Portworx's CSI driver"
      source: https://github.com/kubernetes/kubernetes/pull/135322
    - what: "IP addresses with leading zeros and ambiguous networks such as 192.168.0.5/24 in new and changed objects"
      source: https://github.com/kubernetes/kubernetes/pull/137053
    - what: "the metrics volume_operation_total_errors (now volume_operation_errors_total) and etcd_bookmark_counts
        (now etcd_bookmark_total)"
      source: https://github.com/kubernetes/kubernetes/blob/master/CHANGELOG/CHANGELOG-1.36.md
  "1.37":
    - what: "the API versions networking.k8s.io/v1beta1 (ServiceCIDR, IPAddress) and storage.k8s.io/v1beta1
        (VolumeAttributesClass): use v1"
      source: https://github.com/kubernetes/api/blob/v0.36.4/networking/v1beta1/zz_generated.prerelease-lifecycle.go
    - what: "the start of pods on a node that share a volume and have different SELinux labels, if SELinux is enabled"
      source: https://kubernetes.io/blog/2026/04/22/breaking-changes-in-selinux-volume-labeling/
    - what: "the kubelets' metrics container_application_…, container_cpu_load_… and container_tasks_state"
      source: https://github.com/kubernetes/kubernetes/pull/139870

# url: {version} and {arch} (amd64, arm64) are filled in.
# sums: the publisher's checksums, relative to the url ("{file}" is its last part).
#   A file of bare checksums or of lines "CHECKSUM  NAME"; or the whole url of a release in GitHub's API.
# digest: sha256 unless said otherwise.
# strip: leading folders that the members of an archive lose, as tar's --strip-components does.
# in_image: instead of sums, the program's path in the image whose manifest is at the url.
# bare: the url of the program by itself, without a checksum. A user's pin is about this file, and older bundles have it.
# version: that of a program which does not depend on Kubernetes, and so is in no row.
artifacts:
  kube-apiserver:
    url: https://dl.k8s.io/release/v{version}/bin/linux/{arch}/kube-apiserver
    sums: "{file}.sha256"
  kube-controller-manager:
    url: https://dl.k8s.io/release/v{version}/bin/linux/{arch}/kube-controller-manager
    sums: "{file}.sha256"
  kube-scheduler:
    url: https://dl.k8s.io/release/v{version}/bin/linux/{arch}/kube-scheduler
    sums: "{file}.sha256"
  kubelet:
    url: https://dl.k8s.io/release/v{version}/bin/linux/{arch}/kubelet
    sums: "{file}.sha256"
  kube-proxy:
    url: https://dl.k8s.io/release/v{version}/bin/linux/{arch}/kube-proxy
    sums: "{file}.sha256"
  kubectl:
    url: https://dl.k8s.io/release/v{version}/bin/linux/{arch}/kubectl
    sums: "{file}.sha256"
  etcd:
    url: https://github.com/etcd-io/etcd/releases/download/v{version}/etcd-v{version}-linux-{arch}.tar.gz
    sums: SHA256SUMS
    strip: 1
  containerd:
    url: https://github.com/containerd/containerd/releases/download/v{version}/containerd-{version}-linux-{arch}.tar.gz
    sums: "{file}.sha256sum"
  runc:
    url: https://github.com/opencontainers/runc/releases/download/v{version}/runc.{arch}
    sums: runc.sha256sum
  # Its releases have no checksums (its .github/workflows/publish.yml), but GitHub computes one at each upload. The line
  # 0.3 needs Docker's API 1.26; 0.4.1 needs 1.42, and Debian 12's engine has 1.41 (its libdocker/client.go).
  cri-dockerd:
    url: https://github.com/Mirantis/cri-dockerd/releases/download/v{version}/cri-dockerd-{version}.{arch}.tgz
    sums: https://api.github.com/repos/Mirantis/cri-dockerd/releases/tags/v{version}
    strip: 1
  cni-plugins:
    url: https://github.com/containernetworking/plugins/releases/download/v{version}/cni-plugins-linux-{arch}-v{version}.tgz
    sums: "{file}.sha256"
  crictl:
    url: https://github.com/kubernetes-sigs/cri-tools/releases/download/v{version}/crictl-v{version}-linux-{arch}.tar.gz
    sums: "{file}.sha256"
  calicoctl:
    url: https://github.com/projectcalico/calico/releases/download/v{version}/calicoctl-linux-{arch}
    sums: SHA256SUMS
  # Source: its .goreleaser.yml, which leaves the file of checksums GoReleaser's default name.
  lego:
    url: https://github.com/go-acme/lego/releases/download/v{version}/lego_v{version}_linux_{arch}.tar.gz
    sums: lego_{version}_checksums.txt
  # Source: its helpers/build-release-binaries and helpers/prepare-release. The second is for the operator's computer.
  restic:
    url: https://github.com/restic/restic/releases/download/v{version}/restic_{version}_linux_{arch}.bz2
    sums: SHA256SUMS
    version: &restic 0.18.1
  restic-macos:
    url: https://github.com/restic/restic/releases/download/v{version}/restic_{version}_darwin_{arch}.bz2
    sums: SHA256SUMS
    version: *restic
  # flanneld's files have no checksums; the one in its image is linked statically (flannel: Makefile, images/Dockerfile,
  # .github/workflows/release.yml).
  flannel:
    url: https://ghcr.io/v2/flannel-io/flannel/manifests/v{version}
    in_image: opt/bin/flanneld
    bare: https://github.com/flannel-io/flannel/releases/download/v{version}/flanneld-{arch}
  # Source: flannel-io/cni-plugin, scripts/package.sh.
  flannel-cni:
    url: https://github.com/flannel-io/cni-plugin/releases/download/v{version}/cni-plugin-flannel-linux-{arch}-v{version}.tgz
    sums: "{file}.sha256"
    bare: https://github.com/flannel-io/cni-plugin/releases/download/v{version}/flannel-{arch}
