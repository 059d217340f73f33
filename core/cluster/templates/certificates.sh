# Prints the machine's time, and the certificates that its daemons use; reads no keys.
date +%s
cat /etc/etcd/pki/*.crt /etc/kubernetes/pki/*.crt /etc/kubernetes/network/*.crt /etc/gondolier/pki/*.crt 2>/dev/null
grep -hs client-certificate-data: /etc/kubernetes/*.kubeconfig /etc/kubernetes/network/*.kubeconfig
exit 0
