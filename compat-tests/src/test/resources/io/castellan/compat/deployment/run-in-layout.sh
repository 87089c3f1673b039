#!/usr/bin/env bash
# Runs the image's install.sh on an overlay of this machine's root directory, and then a command there as a user.
# Call it as root in new mount and pid namespaces.
# usage: run-in-layout.sh SCRATCH INSTALLATION DOCKER_DIR INIT_SCRIPTS UID COMMAND...
set -eu
scratch=$1 installation=$2 docker=$3 init_scripts=$4 uid=$5
shift 5

mount -t tmpfs tmpfs "$scratch"
root=$scratch/root
mkdir "$root" "$scratch/upper" "$scratch/work"
mount -t overlay overlay -o "lowerdir=/,upperdir=$scratch/upper,workdir=$scratch/work" "$root"
mount -t proc proc "$root/proc"
mount --rbind /dev "$root/dev"
mount -t tmpfs tmpfs "$root/dev/shm"
chmod a+rx "$root$HOME" # The installation's class path may lead there.

mkdir -p "$root/opt/castellan/"{conf,docker}
cp -a "$installation"/* "$root/opt/castellan"
# The class data archive is valid here too, because the jars are links to the same files.
for stamp in "$root"/opt/castellan/server/target/dist/*/*.jsa.for; do
  jar=${stamp%/*}/castellan-server.jar
  echo "${jar#"$root"}" >"$stamp"
  touch -r "$jar" "$stamp"
done
cp "$docker"/bin/* "$docker/install.sh" "$root/opt/castellan/docker"
chroot "$root" bash /opt/castellan/docker/install.sh
cp -a "$init_scripts"/. "$root/docker-entrypoint-initdb.d"
# A change of user clears the signal that unshare --kill-child has set.
exec chroot "$root" setpriv --reuid "$uid" --regid "$uid" --clear-groups --pdeathsig KILL \
  env -C /var/lib/castellan HOME=/var/lib/castellan CASTELLAN_DATA_DIR=/var/lib/castellan "$@"
