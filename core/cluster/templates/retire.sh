#!/bin/sh
# Takes a cluster's daemons and their state off a machine that stays: what listened is gone, what was mounted is free.
# With an argument, it keeps its mark.
set -u
keep_mark=${1:-}
fail() {
    echo "$1" >&2
    exit 1
}

# Nobody's any more, once nothing is left of whoever had it.
release() {
    # The rules go last, as they protect what ran.
    systemctl disable --now gondolier-nftables 2>/dev/null
    rm -rf /etc/gondolier/nftables /etc/systemd/system/gondolier-nftables.service
    [ ! -e /usr/local/sbin/gondolier-nftables ] || /usr/local/sbin/gondolier-nftables end || fail "nftables kept its rules"
    rm -rf /usr/local/sbin/gondolier-nftables /run/gondolier-nftables
    rm -f /etc/apt/apt.conf.d/90gondolier-proxy /etc/systemd/system/docker.service.d/gondolier-proxy.conf
    rm -f /usr/local/lib/gondolier/agent.pyz /run/gondolier-agent.pyz
    systemctl daemon-reload
    left=$(systemctl is-active "$@" | grep -cx active)
    [ "$left" = 0 ] || fail "$left daemons still run"
    [ -n "$keep_mark" ] || rm -f /etc/gondolier/owner.json
}

for unit in gondolier-alerts gondolier-liveness gondolier-jobs; do
    systemctl disable --now "$unit" 2>/dev/null
    rm -f "/etc/systemd/system/$unit.service"
done
rm -rf /etc/gondolier/alerts.json /var/lib/gondolier-alerts /etc/gondolier/jobs /usr/local/lib/gondolier-jobs
# On a Docker host, containerd, HAProxy and etcd are the machine's own. Only a node's mark names an authority.
if [ ! -d /etc/kubernetes/network ] && ! grep -qs '"authority": "[0-9a-f]' /etc/gondolier/owner.json; then
    release gondolier-alerts gondolier-liveness gondolier-jobs
    exit
fi

units="gondolier-wireguard gondolier-pod-mtu gondolier-acme gondolier-address gondolier-fence gondolier-gateway gondolier-balancer haproxy kube-proxy kubelet kube-scheduler kube-controller-manager kube-apiserver calico-node
    calico-cni flanneld etcd"
# The agent would start HAProxy again, which cancels its own stop.
systemctl stop gondolier-gateway 2>/dev/null
systemctl disable --now $units 2>/dev/null
[ ! -e /usr/local/sbin/gondolier-wireguard ] || /usr/local/sbin/gondolier-wireguard unroute
rm -rf /usr/local/sbin/gondolier-wireguard /usr/local/sbin/gondolier-pod-mtu /etc/gondolier/wireguard \
    /etc/wireguard/gondolier.key /etc/wireguard/gondolier.conf /etc/sysctl.d/90-gondolier-wireguard.conf
docker_node=
[ ! -e /etc/systemd/system/cri-dockerd.service ] || docker_node=yes
# Containers outlive a runtime that is stopped.
if [ -e /etc/crictl.yaml ] && systemctl start containerd ${docker_node:+docker cri-dockerd} 2>/dev/null; then
    # cri-dockerd stops a pod's sandbox without its containers.
    [ -z "$docker_node" ] || crictl --timeout 30s rm --force --all >/dev/null 2>&1
    crictl --timeout 30s rmp --force --all >/dev/null 2>&1
    ctr -n gondolier tasks kill -s SIGKILL calico-node >/dev/null 2>&1
    running=$({ crictl --timeout 30s ps --quiet; crictl --timeout 30s pods --quiet --state ready; } 2>/dev/null | grep -c .)
    [ "$running" = 0 ] || fail "$running containers still run: see 'crictl ps' and 'crictl pods' there, then try again"
fi
[ -n "$docker_node" ] || systemctl disable --now containerd 2>/dev/null
if [ -n "$docker_node" ]; then
    # The engine's settings were for pods: with them, other containers would have no network.
    systemctl disable --now cri-dockerd docker.socket docker containerd 2>/dev/null
    units="$units docker cri-dockerd"
    grep -qs '"data-root"' /etc/docker/daemon.json || rm -f /etc/docker/daemon.json
    rm -rf /etc/systemd/system/docker.service.d/gondolier-forwarding.conf /usr/local/bin/ctr \
        /var/lib/cri-dockerd /var/lib/gondolier/unmirrored
fi
[ -x /usr/local/bin/kube-proxy ] && /usr/local/bin/kube-proxy --cleanup >/dev/null 2>&1
nft delete table inet gondolier_gateway 2>/dev/null
# What a custom network has written would configure the pods of the machine's next cluster.
[ ! -e /etc/kubernetes/network/custom ] || find /etc/cni/net.d -type f -newer /etc/kubernetes/network/custom -delete
for link in vxlan.calico flannel.1 cni0; do ip link delete "$link" 2>/dev/null; done
awk '$2 ~ "^/var/lib/kubelet/" { print $2 }' /proc/mounts | sort -r | while read -r mount; do umount "$mount"; done
# One that differs is somebody's own, and has no key of ours.
if cmp -s /etc/kubernetes/admin.conf /root/.kube/config; then rm -f /root/.kube/config; fi
# It may have the mirror's login.
[ ! -e /etc/crictl.yaml ] || rm -f /etc/containerd/certs.d/_default/hosts.toml
for unit in $units containerd; do
    [ "$unit" = haproxy ] || rm -f "/etc/systemd/system/$unit.service"
    rm -f "/etc/systemd/system/$unit.service.d/gondolier.conf"
done
rm -f /etc/systemd/system/*.d/gondolier-priority.conf
rm -rf /etc/NetworkManager/conf.d/gondolier.conf /etc/haproxy/haproxy.cfg /etc/kubernetes /etc/etcd \
    /etc/cni/net.d/10-gondolier.conflist /etc/gondolier/gateway.json /etc/gondolier/pki /etc/gondolier/balancer /var/lib/etcd/data \
    /var/lib/kubelet /var/lib/gondolier-gateway /etc/calico/calicoctl.cfg /var/lib/calico /var/lib/cni /run/flannel /etc/gondolier/keepalived.conf
rm -rf /etc/gondolier/fence.nft /var/lib/gondolier-acme /var/lib/private/gondolier-acme
release $units containerd gondolier-alerts gondolier-liveness gondolier-jobs
