# Gives a machine a repository of its own as its only source, with newer versions of installed packages:
#   probe     always; its configuration file is changed both here and in the new version, and it has a service
#   docker.io if it is installed; Debian's own package under a higher version
# It also builds /srv/slow.deb, whose installation holds dpkg's lock for ten seconds.
set -eu
mkdir -p /srv/repository /srv/build
cd /srv/build

control() {
    mkdir -p "$1/DEBIAN"
    printf 'Package: %s\nVersion: %s\nArchitecture: all\nMaintainer: root\nDescription: for a test\n' "$1" "$2" \
        >"$1/DEBIAN/control"
}

probe() {
    control probe "$1"
    mkdir -p probe/etc probe/usr/bin probe/usr/lib/systemd/system
    echo /etc/probe.conf >probe/DEBIAN/conffiles
    echo "version $1" >probe/etc/probe.conf
    cp /bin/dash probe/usr/bin/probe
    printf '[Service]\nExecStart=/usr/bin/probe -c "sleep infinity; exit"\n' >probe/usr/lib/systemd/system/probe.service
    dpkg-deb --build probe "$2"
}

probe 1 probe.deb
dpkg --install probe.deb
echo mine >/etc/probe.conf
systemctl daemon-reload
probe 2 /srv/repository/probe.deb

control slow 1
printf '#!/bin/sh\ntouch /run/slow-began\nsleep 10\n' >slow/DEBIAN/preinst
chmod 755 slow/DEBIAN/preinst
dpkg-deb --build slow /srv/slow.deb

if [ -e /usr/sbin/dockerd ]; then
    apt-get -q download docker.io
    dpkg-deb --raw-extract docker.io_*.deb docker
    sed -i 's/^Version: .*/&+newer/' docker/DEBIAN/control
    dpkg-deb -Znone --build docker /srv/repository/docker.deb
fi

cd /srv/repository
for file in *.deb; do
    dpkg-deb --field "$file"
    printf 'Filename: ./%s\nSize: %s\nSHA256: %s\n\n' "$file" "$(wc -c <"$file")" "$(sha256sum <"$file" | cut -c-64)"
done >Packages
rm -f /etc/apt/sources.list.d/*
echo 'deb [trusted=yes] file:/srv/repository ./' >/etc/apt/sources.list
