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

# Reads the server's answers, whose format the class StatusFile describes. Fails if the server has not written them.
read_status() {
  { read -r in_sync && read -r ready && read -r live && read -r verdict && read -r asked_at && read -r heartbeat; } \
    2>/dev/null <"$ready_file.status" && [[ $asked_at$heartbeat != *[!0-9]* ]]
}
