# Ends the sandboxes in the pod network whose ids are not on standard input, and prints a line for each.
# Only the pause process is killed: the kubelet then stops the containers gracefully, and makes a new sandbox
# (Kubernetes, pkg/kubelet/kuberuntime/util, `PodSandboxChanged`).
known=$(cat)
# A new machine has no runtime yet.
[ -e /etc/crictl.yaml ] || exit 0
if ! systemctl is-active --quiet containerd; then
    # Containers outlive their daemon; each has a folder in its state directory (containerd, docs/ops.md).
    ls -d /run/containerd/io.containerd.runtime.v2.task/*/* >/dev/null 2>&1 || exit 0
    systemctl start containerd || exit
fi
namespace=k8s.io
# Docker's containers are tasks of the same containerd; its own client may not be installed.
[ ! -e /etc/systemd/system/cri-dockerd.service ] || namespace=moby
kill="ctr --namespace $namespace tasks kill --signal SIGKILL"
running=$(crictl --timeout 30s pods --quiet --state ready) || exit
status=0
for id in $running; do
    case $known in *"$id"*) continue ;; esac
    details=$(crictl --timeout 30s inspectp --quiet --output json "$id") || status=1
    case $details in *'"network": "POD"'*) $kill "$id" >/dev/null && echo "$id" || status=1 ;; esac
done
exit $status
