#!/usr/bin/env bash
# Makes the empty directories that zoo.cfg names, and the mark by which a server with db.autocreate=false starts without data,
# with the arguments and messages of ZooKeeper's own script. Environment: ZOOCFGDIR, ZOOCFG.
set -u
. "$(dirname "$(readlink -f "${BASH_SOURCE[0]}" 2>/dev/null || echo "${BASH_SOURCE[0]}")")/../libexec/castellan-env.sh"

usage() {
  cat <<TEXT
Usage: $0 [--configfile=FILE] [--myid=ID] [--force]

  --configfile=FILE  The ZooKeeper config file (default: $ZOOCFG)
  --myid=ID          This server's ID in the ensemble
  --force            Delete existing data
TEXT
}

fail() {
  echo "$1"
  exit 1
}

find_zoo_cfg
myid="" force=false
while [ $# -gt 0 ]; do
  case $1 in
    --configfile=?*) ZOOCFG=${1#*=} ;;
    --myid=?*) myid=${1#*=} ;;
    --configfile | --myid)
      [ $# -gt 1 ] || { usage >&2; exit 1; }
      case $1 in --myid) myid=$2 ;; *) ZOOCFG=$2 ;; esac
      shift
      ;;
    --force) force=true ;;
    -h | --help) usage; exit 0 ;;
    *) echo "Unknown option: $1" >&2; usage >&2; exit 1 ;;
  esac
  shift
done
case $myid in *[!0-9]*) fail "--myid requires a number, not $myid" ;; esac
[ -e "$ZOOCFG" ] || fail "Unable to find config file at $ZOOCFG"
need_zoo_cfg
data_dir=$(zoo_setting "$ZOOCFG" dataDir) || exit
log_dir=$(zoo_setting "$ZOOCFG" dataLogDir) || exit
[ -n "$data_dir" ] || fail "Unable to determine dataDir from $ZOOCFG"

pid=$(server_pid "${ZOOPIDFILE:-$(zoo_pid_file "$data_dir")}")
lock=$(stat -c %i "$data_dir/.castellan-lock" 2>/dev/null) # a server holds it, however it was started
if [ -n "$pid" ] || { [ -n "$lock" ] && grep -qs ":$lock " /proc/locks; }; then
  fail "A running server is using $data_dir. Stop it first"
elif $force; then
  echo "Force enabled, data/txnlog directories will be re-initialized"
elif [ -d "$data_dir/version-2" ]; then
  fail "ZooKeeper data directory already exists at $data_dir (or use --force to force re-initialization)"
elif [ -n "$log_dir" ] && [ -d "$log_dir/version-2" ]; then
  fail "ZooKeeper txnlog directory already exists at $log_dir (or use --force to force re-initialization)"
fi

# The directories themselves stay, with the permissions that somebody has given them.
for directory in "$data_dir" ${log_dir:+"$log_dir"}; do
  rm -rf "$directory/myid" "$directory/version-2" && mkdir -p "$directory/version-2" || exit 1
done
if [ -n "$myid" ]; then
  echo "Using myid of $myid"
  echo "$myid" >"$data_dir/myid" || exit 1
else
  echo "No myid provided, be sure to specify it in $data_dir/myid if using non-standalone"
fi
touch "$data_dir/initialize"
