#!/bin/sh
# Saves the state of a member whose etcd has lost its quorum, to the file $1. A copy of its data is opened as a cluster of
# one, because the database alone lacks what is only in the log; the data itself stays as it is.
set -eu
place=/var/lib/etcd/rescue
systemctl stop etcd.service
rm -rf "$place"
mkdir -m 700 "$place"
cp -a /var/lib/etcd/data/member "$place/"
set -a
. /etc/etcd/etcd.env
[ ! -e /etc/etcd/initial.env ] || . /etc/etcd/initial.env
ETCD_DATA_DIR=$place
ETCD_FORCE_NEW_CLUSTER=true
ETCD_LISTEN_CLIENT_URLS=https://127.0.0.1:12379
ETCD_LISTEN_PEER_URLS=https://127.0.0.1:12380
set +a
/usr/local/bin/etcd >"$place/log" 2>&1 &
etcd=$!
end() {
    status=$?
    kill "$etcd" 2>/dev/null
    wait "$etcd" || true
    rm -rf "$place"
    systemctl start --no-block etcd.service
    exit "$status"
}
trap end EXIT
for _ in 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20; do
    if env -i /usr/local/bin/etcdctl --endpoints="$ETCD_LISTEN_CLIENT_URLS" --cacert=/etc/etcd/pki/ca.crt \
        --cert=/etc/etcd/pki/operator.crt --key=/etc/etcd/pki/operator.key snapshot save "$1" 2>"$place/told"; then
        exit 0
    fi
    kill -0 "$etcd" || break
    sleep 1
done
tail -n 1 "$place/log" "$place/told" >&2
exit 1
