#!/bin/sh
# Takes the service for scheduled backups off a machine, with its credentials and its copies of volumes.
# Its folder goes last, so that a removal which was killed can be repeated.
set -eu
unit=/etc/systemd/system/gondolier-backup.service
if [ -e "$unit" ]; then
    systemctl disable --now gondolier-backup.service
    rm -f "$unit"
    systemctl daemon-reload
fi
# The copy of a volume on another disk lies beside that volume.
for link in /var/lib/gondolier-backup/shadows/*; do
    shadow=$(readlink "$link") || continue
    case $shadow in /*.shadow) rm -rf -- "$shadow" ;; esac
done
rm -rf /etc/gondolier/backup.json /usr/local/lib/gondolier-backup /var/lib/gondolier-backup
