# shellcheck shell=bash disable=SC2034
# Sets ready_file, which the server creates when it is ready and deletes when it shuts down.
# /dev/shm stays writable when the root file system is read-only and nothing is mounted on /tmp.
if [ -n "${CASTELLAN_READY_FILE:-}" ]; then
  ready_file=$CASTELLAN_READY_FILE
elif [ -w /tmp ]; then
  ready_file=/tmp/castellan.ready
else
  ready_file=/dev/shm/castellan.ready
fi

# The heartbeat is kept in memory, so that a slow disk does not fail liveness.
# The containers of a pod share /dev/shm, so the name includes the mount namespace.
status_file=$ready_file.status
if [[ -z ${CASTELLAN_READY_FILE:-} && -w /dev/shm ]] && mount_namespace=$(readlink /proc/self/ns/mnt); then
  status_file=/dev/shm/castellan-${mount_namespace//[!0-9]/}.status
fi

# Reads the server's answers, whose format the class StatusFile describes. Fails if the server has not written them.
read_status() {
  { read -r in_sync && read -r ready && read -r live && read -r verdict_code verdict && read -r asked_at && read -r heartbeat && read -r was_ready; } \
    2>/dev/null <"$status_file" && [[ $asked_at$heartbeat != *[!0-9]* ]]
}
