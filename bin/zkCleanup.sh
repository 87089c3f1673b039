#!/usr/bin/env bash
# Deletes old snapshots and logs of the directories that zoo.cfg names, as ZooKeeper's own script does; beside a running server
# or without one. Environment: ZOOCFGDIR, ZOOCFG, JVMFLAGS, CLIENT_JVMFLAGS, ZK_CLIENT_HEAP (MB), JAVA_HOME.
set -u
. "$(dirname "$(readlink -f "${BASH_SOURCE[0]}" 2>/dev/null || echo "${BASH_SOURCE[0]}")")/../libexec/castellan-env.sh"

usage() {
  echo "Usage: $0 [--config <conf-dir>] -n count"
  echo "  count -- the number of snapshots to keep (at least 3). The transaction logs they need are kept too"
}

if [ "${1:-}" = --config ]; then
  [ $# -gt 1 ] && [ -d "$2" ] || { echo "Error: Cannot find configuration directory: ${2:-}" >&2; exit 1; }
  ZOOCFGDIR=$2
  shift 2
fi
case ${1:-} in
  -h | --help) usage; exit 0 ;;
esac
find_zoo_cfg
need_zoo_cfg
data_dir=$(zoo_setting "$ZOOCFG" dataDir) || exit
log_dir=$(zoo_setting "$ZOOCFG" dataLogDir) || exit
if [ -z "$data_dir" ]; then
  echo "$ZOOCFG: dataDir is not set. Add a line such as dataDir=/var/lib/zookeeper" >&2
  exit 2
fi
run_zookeeper_tool purge "${log_dir:-$data_dir}" "$data_dir" "$@"
