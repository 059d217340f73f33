# Creates the databases on the cloud's host, and starts its services. Variables: ADDRESS, PASSWORD.
set -eu

# The external network is the host's own. Its bridge takes over both addresses, so that this login goes on.
ip -batch - <<END
link add public address $(cat /sys/class/net/host0/address) up type bridge
address flush dev host0
link set host0 master public
address add $ADDRESS/24 dev public
END

systemctl start --no-block rabbitmq-server libvirtd
systemctl start mariadb
for name in keystone placement glance neutron nova nova_api nova_cell0; do
    echo "create database $name character set utf8; grant all on $name.* to openstack@localhost identified by '$PASSWORD';"
done | mariadb

# Debian has these programs in packages that bring their own services and configuration.
for name in glance-api nova-api nova-conductor nova-scheduler nova-compute; do
    printf '#!/usr/bin/python3\nfrom %s.cmd.%s import main\nmain()\n' "${name%-*}" "${name#*-}" >/usr/local/bin/$name
    chmod 755 /usr/local/bin/$name
done

start() { systemd-run --quiet --unit "$1" "$@" --config-file "/etc/${1%%-*}/${CONF:-${1%%-*}}.conf"; }
serve() {
    systemd-run --quiet --unit "$1" uwsgi_python3 --http-socket ":$2" --wsgi-file "/usr/bin/$3" --threads 4 \
        --need-app --die-on-term --buffer-size 65535 --disable-logging --add-header "Connection: close"
}
register() {
    keystone-manage bootstrap --bootstrap-password "$PASSWORD" --bootstrap-region-id RegionOne \
        --bootstrap-public-url "$1" --bootstrap-internal-url "$1"
}

(neutron-db-manage --config-file /etc/neutron/neutron.conf upgrade heads; glance-manage db_sync; placement-manage db sync) &
keystone-manage db_sync
keystone-manage fernet_setup --keystone-user root --keystone-group root
register "http://$ADDRESS:5000/v3"
serve keystone 5000 keystone-wsgi-public
nova-manage api_db sync
nova-manage cell_v2 map_cell0
nova-manage cell_v2 create_cell
nova-manage db sync
wait $!

export OS_AUTH_URL="http://$ADDRESS:5000/v3" OS_USERNAME=admin OS_PASSWORD="$PASSWORD" OS_PROJECT_NAME=admin
export OS_USER_DOMAIN_NAME=Default OS_PROJECT_DOMAIN_NAME=Default
python3 - <<END
import openstack
identity = openstack.connect().identity
for kind, place in {"compute": "8774/v2.1", "network": 9696, "image": 9292, "placement": 8778}.items():
    service = identity.create_service(name=kind, type=kind)
    identity.create_endpoint(service_id=service.id, interface="public", region_id="RegionOne", url=f"http://$ADDRESS:{place}")
END

systemctl start rabbitmq-server libvirtd
serve placement 8778 placement-api
CONF=glance-api start glance-api
for name in neutron-server nova-api nova-conductor nova-scheduler; do start $name; done
for port in 9696 8774; do timeout 600 sh -c "until ss -Hltn sport = $port | grep -q .; do sleep 1; done"; done
for name in linuxbridge dhcp l3 metadata; do start neutron-$name-agent; done
start nova-compute
