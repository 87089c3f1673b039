#!/usr/bin/env bash
# Sets up a container's file system and runs a command in it. Call it as root in new mount, pid and UTS namespaces.
# usage: run-container.sh IMAGE_ROOT SCRATCH HOSTNAME ro|rw [SOURCE:TARGET:ro|rw]... -- COMMAND...
set -eu
image=$1 scratch=$2 host=$3 root_mode=$4
shift 4

root=$scratch/root
mkdir -p "$root" "$scratch/upper" "$scratch/work"
mount -t overlay overlay -o "lowerdir=$image,upperdir=$scratch/upper,workdir=$scratch/work" "$root"
echo "$host" >/proc/sys/kernel/hostname

bind() {
  if [ -d "$1" ]; then mkdir -p "$root$2"; else touch "$root$2"; fi
  mount --bind -o "$3" "$1" "$root$2"
}

mount -t proc proc "$root/proc"
mount -t tmpfs -o mode=755 tmpfs "$root/dev"
for device in null zero random urandom; do
  bind "/dev/$device" "/dev/$device" rw
done
ln -s /proc/self/fd "$root/dev/fd"
mkdir "$root/dev/shm"
mount -t tmpfs -o noexec,size=64m tmpfs "$root/dev/shm"
while [ "$1" != -- ]; do
  IFS=: read -r source target mode <<<"$1"
  bind "$source" "$target" "$mode"
  shift
done
shift
mount -o "remount,bind,$root_mode" "$root"
exec chroot "$root" "$@"
