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
