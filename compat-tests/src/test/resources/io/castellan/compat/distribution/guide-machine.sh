#!/usr/bin/env bash
# Sets up a machine of GuideTest in new namespaces, and becomes its shell.
# Usage: guide-machine.sh NUMBER INSTALLATION EXCHANGE_DIRECTORY
set -euo pipefail
export N=$1
installation=$2

mount -t tmpfs none /run
mkdir /run/guide /run/release
mount --bind "$3" /run/guide
mount --bind "${installation%/*}" /run/release

# overlay DIRECTORY [LAYER]: keeps the changes to a directory in memory.
overlay() {
  local changes
  changes=$(mktemp -d -p /run)
  mkdir "$changes/upper" "$changes/work"
  mount -t overlay none -o "lowerdir=${2:+$2:}$1,upperdir=$changes/upper,workdir=$changes/work" "$1"
}
overlay /opt /run/release
overlay /etc
overlay ~root
for directory in /tmp /var/lib /var/tmp; do mount -t tmpfs none $directory; done
ln -sfn "${installation##*/}" /opt/castellan
rm -rf /etc/castellan /etc/rabbitmq /etc/default/castellan
mkdir /etc/castellan /var/lib/reader

names=(first second third fourth)
hostname "${names[N - 1]}"
echo 127.0.0.1 localhost >/etc/hosts
for n in 1 2 3 4; do
  echo "192.0.2.$n ${names[n - 1]} kafka$n.example.org zk$n.example.org" >>/etc/hosts
done
ip link set lo up
ip link add lan address "02:00:00:00:00:0$N" up type bridge
ip address add "192.0.2.$N/24" dev lan

export HOME=/var/lib/reader PATH=/opt/castellan/bin:$PATH
cd /opt/castellan
exec bash
