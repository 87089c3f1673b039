#!/usr/bin/env bash
# The ZooKeeper side alone, under the name, arguments, environment and messages of ZooKeeper's own script.
set -u
. "$(dirname "$(readlink -f "${BASH_SOURCE[0]}" 2>/dev/null || echo "${BASH_SOURCE[0]}")")/../libexec/castellan-env.sh"

usage() {
  cat <<TEXT
Usage: $0 [--config <conf-dir>] {start|start-foreground|stop|version|restart|status|print-cmd} [CFG]

  start, stop, restart  Manage a daemon, whose pid file is in dataDir and whose log is in ZOO_LOG_DIR (default: logs/)
  start-foreground      Run the server and log to the console
  status                Ask the server for its mode: standalone, leader, follower or observer
  version               Print the version
  print-cmd             Print the command line that start would run

CFG is a path, or a file name in the configuration directory (default: zoo.cfg). The configuration directory is ZOOCFGDIR if set,
otherwise conf/ next to bin/. If CFG is a path and conf/ holds no files of yours, it is the directory of CFG. Its java.env and
zookeeper-env.sh are sourced if present, and its logback.xml or log4j.properties configures logging. To begin,
copy conf/zoo_sample.cfg to conf/zoo.cfg.

For the web console, add castellan.console.listener=127.0.0.1:8048 to the file.

Environment: ZOOCFGDIR, ZOOCFG, ZOO_LOG_DIR, ZOOPIDFILE, ZK_SERVER_HEAP (MB), SERVER_JVMFLAGS, CLIENT_JVMFLAGS, JVMFLAGS,
ZOO_DATADIR_AUTOCREATE_DISABLE, JMXDISABLE, JMXPORT, JMXAUTH, JMXSSL, JMXHOSTNAME, JMXLOCALONLY, JAVA_HOME, CLASSPATH,
ZOO_LOG4J_PROP, ZOO_LOG_FILE.
TEXT
}

if [ "${1:-}" = --config ]; then
  [ $# -gt 1 ] && [ -d "$2" ] || { echo "Error: Cannot find configuration directory: ${2:-}" >&2; exit 1; }
  ZOOCFGDIR=$2
  shift 2
fi
verb=${1:-}
case $verb in
  start | start-foreground | stop | restart | status | version | print-cmd) ;;
  -h | --help) usage; exit 0 ;;
  *) usage >&2; exit 1 ;;
esac

find_zoo_cfg "${2:-}"
case $verb in
  start | restart | print-cmd) [ -n "${ZOO_LOG_DIR:-}" ] || ZOO_LOG_DIR=$(default_log_dir) || exit 1 ;;
esac
log_name=zookeeper-${USER:-$(id -un)}-server-${HOSTNAME:-localhost}
log_file=${ZOO_LOG_FILE:-$log_name.log}
case $verb in
  version) ;;
  stop) [ -n "${ZOOPIDFILE:-}" ] || need_zoo_cfg ;;
  *) need_zoo_cfg ;;
esac

cfg() { zoo_setting "$ZOOCFG" "$1"; }

case $verb in
  start | stop | restart | print-cmd)
    if [ -z "${ZOOPIDFILE:-}" ]; then
      data_dir=$(cfg dataDir) || exit
      ZOO_DATADIR=${data_dir:-${ZOO_DATADIR:-}}
      ZOOPIDFILE=${ZOO_DATADIR:+$(zoo_pid_file "$ZOO_DATADIR")}
      if [ -z "$ZOOPIDFILE" ] && [ "$verb" != print-cmd ]; then
        echo "$ZOOCFG: dataDir is not set. Add a line such as dataDir=/var/lib/zookeeper" >&2
        exit 2
      fi
    fi
    ;;
esac

jmx_options=()
announce() {
  if [ -n "${JMXDISABLE:-}" ] && [ "$JMXDISABLE" != false ]; then
    echo "JMX disabled by user request" >&2
  else
    echo "ZooKeeper JMX enabled by default" >&2
    if [ -n "${JMXPORT:-}" ]; then # without it, local clients attach: the JVM needs no flag for that
      echo "ZooKeeper remote JMX Port set to $JMXPORT" >&2
      echo "ZooKeeper remote JMX authenticate set to ${JMXAUTH:-false}" >&2
      echo "ZooKeeper remote JMX ssl set to ${JMXSSL:-false}" >&2
      echo "ZooKeeper remote JMX log4j set to ${JMXLOG4J:-true}" >&2
      jmx_options=(-Dcom.sun.management.jmxremote.port="$JMXPORT"
        -Dcom.sun.management.jmxremote.authenticate="${JMXAUTH:-false}"
        -Dcom.sun.management.jmxremote.ssl="${JMXSSL:-false}"
        -Dcom.sun.management.jmxremote.local.only="${JMXLOCALONLY:-false}")
      if [ -n "${JMXHOSTNAME:-}" ]; then
        echo "ZooKeeper remote JMX Hostname set to $JMXHOSTNAME" >&2
        jmx_options+=(-Djava.rmi.server.hostname="$JMXHOSTNAME")
      fi
    fi
  fi
  echo "Using config: $ZOOCFG" >&2
}

# find_log_options OPTIONS: sets log_options, with the variables that ZooKeeper's logging files expect.
find_log_options() {
  local dir=${ZOO_LOG_DIR:-}
  log_options=()
  [ -z "${ZOO_LOG4J_PROP:-}" ] || log_options=(-Dzookeeper.root.logger="$ZOO_LOG4J_PROP")
  find_log_config "$1" "$ZOOCFGDIR" || [[ ${ZOO_LOG4J_PROP:-} == *ROLLINGFILE* ]] || return 0
  [ -n "$dir" ] || dir=$(default_log_dir) || dir=$CASTELLAN_HOME/logs
  log_options+=(${log_config_flags[@]+"${log_config_flags[@]}"} -Dzookeeper.log.dir="$dir" -Dzookeeper.log.file="$log_file")
  [[ $verb != start-foreground || ${ZOO_LOG4J_PROP:-} != *ROLLINGFILE* ]] ||
    log_options+=(-Dcastellan.log.file="$dir/$log_file" -Dcastellan.log.console=true)
}

# Sets java_options, from the smallest voice to the loudest, and server, the class and its arguments.
prepare() {
  find_java
  local options="${ZK_SERVER_HEAP:+-Xmx${ZK_SERVER_HEAP}m} ${SERVER_JVMFLAGS:-} ${JVMFLAGS:-}"
  ensure_built "${jmx_options[*]:-} $options"
  options="$(default_heap 1000m "$options")$options"
  [ -z "${ZOO_DATADIR_AUTOCREATE_DISABLE:-}" ] || options="-Dzookeeper.datadir.autocreate=false $options"
  find_log_options "$options"
  java_options=($(server_flags) $(gc_flags "$options") ${archive_flags[@]+"${archive_flags[@]}"} ${jmx_options[@]+"${jmx_options[@]}"} ${sample_flags[@]+"${sample_flags[@]}"} ${log_options[@]+"${log_options[@]}"} $options)
  find_class_path
  server=("${class_path_flags[@]}" io.castellan.server.main.QuorumPeerMain org.apache.zookeeper.server.quorum.QuorumPeerMain "$ZOOCFG")
}

daemon_options() {
  mark_daemon "$ZOOCFG" "" "$ZOOPIDFILE"
  java_options+=("${daemon_marks[@]}" -Dcastellan.log.file="$ZOO_LOG_DIR/$log_file" -Dcastellan.readyFile="$ZOOPIDFILE.ready")
}

start() {
  local pid out=$ZOO_LOG_DIR/$log_name.out status
  printf 'Starting zookeeper ... '
  pid=$(server_pid "$ZOOPIDFILE")
  if [ -n "$pid" ]; then
    echo "already running as process $pid."
    exit 1
  fi
  prepare
  pid=$(server_pid "$ZOOPIDFILE") # once more: another start may have been quicker while this one built
  if [ -n "$pid" ]; then
    echo "already running as process $pid."
    exit 1
  fi
  mkdir -p "$ZOO_LOG_DIR" "$(dirname "$ZOOPIDFILE")" || { echo "FAILED TO START"; exit 1; }
  rm -f "$ZOOPIDFILE.ready"
  daemon_options
  nohup "$JAVA" "${java_options[@]}" "${server[@]}" >"$out" 2>&1 </dev/null &
  pid=$!
  if ! printf '%s' $pid >"$ZOOPIDFILE"; then
    echo "FAILED TO WRITE PID"
    kill $pid
    exit 1
  fi
  wait_until_ready $pid "$ZOOPIDFILE.ready" 10
  if [ $? -ne 1 ]; then
    echo STARTED
    show_log_errors "$out"
  else
    wait $pid
    status=$?
    [ "$(read_pid "$ZOOPIDFILE")" != "$pid" ] || rm -f "$ZOOPIDFILE"
    echo "FAILED TO START"
    tail -n 5 "$out" >&2
    [ $status -ne 2 ] || exit 2
    exit 1
  fi
}

check() (
  prepare
  check_jvm_options "${ZK_SERVER_HEAP:+-Xmx${ZK_SERVER_HEAP}m} ${SERVER_JVMFLAGS:-} ${JVMFLAGS:-}"
  find_check_command "${java_options[@]}"
  exec "${check_command[@]}" "${class_path_flags[@]}" io.castellan.server.Castellan check --zoo-cfg "$ZOOCFG" >/dev/null
)

stop() {
  local pid
  printf 'Stopping zookeeper ... '
  if [ ! -f "$ZOOPIDFILE" ]; then
    echo "no zookeeper to stop (could not find file $ZOOPIDFILE)"
    return
  fi
  pid=$(server_pid "$ZOOPIDFILE")
  if [ -n "$pid" ]; then
    kill "$pid"
    wait_until_gone "$pid" 30 || { echo "process $pid is still running 30 s after SIGTERM. Check its log in ${ZOO_LOG_DIR:-$(default_log_dir)}"; exit 1; }
  fi
  rm -f "$ZOOPIDFILE"
  echo STOPPED
}

# ask HOST PORT WORD: prints the answer to a four-letter word.
ask() {
  local line
  { exec 3<>"/dev/tcp/$1/$2"; } 2>/dev/null || return 1
  printf '%s' "$3" >&3
  while IFS= read -r -t 10 line <&3; do
    printf '%s\n' "$line"
  done
  exec 3>&-
}

# The [host:]port behind the semicolon of this server's line, in zoo.cfg or in its dynamic file; or nothing.
client_in_server_line() {
  local file myid line
  file=$(cfg dynamicConfigFile) || return
  line=$(zoo_setting "${file:-$ZOOCFG}" 'server.*') || return
  [ -n "$line" ] || return 0
  myid=$(cfg dataDir)/myid || return
  if [ -r "$myid" ]; then # a standalone server with one line needs none
    myid=$(tr '\0' '?' <"$myid")
    [[ $myid =~ ^[1-9][0-9]*$ ]] || myid=$(server_setting "$ZOOCFG" myid) || return
    line=$(zoo_setting "${file:-$ZOOCFG}" "server.$myid") || return
  fi
  case $line in *';'*) printf '%s' "${line#*;}" ;; esac
}

status() {
  local address port mode client secure=false
  address=$(cfg clientPortAddress) || exit
  port=$(cfg clientPort) || exit
  if [ -z "$address" ] || [ -z "$port" ]; then
    client=$(client_in_server_line) || exit
    client=${client//[[:space:]]/}
    port=${port:-${client##*:}}
    case $client in *:*) address=${address:-${client%:*}} ;; esac
  fi
  if [ -z "$port" ]; then
    address=$(cfg secureClientPortAddress)
    port=$(cfg secureClientPort)
    secure=true
  fi
  case $port in
    "" | *[!0-9]*)
      echo "Client port not found in $ZOOCFG. Terminating." >&2
      exit 1
      ;;
  esac
  address=${address#\[}
  address=${address%\]}
  case $address in "" | 0.0.0.0 | :: | 0:0:0:0:0:0:0:0) address=localhost ;; esac
  echo "Client port found: $port. Client address: $address. Client SSL: $secure."
  if $secure; then
    mode=$(run_zookeeper_tool word "$address" "$port" srvr | grep '^Mode: ')
  else
    mode=$(ask "$address" "$port" srvr | grep '^Mode: ')
  fi
  if [ -z "$mode" ]; then
    echo "Error contacting service. It is probably not running."
    exit 1
  fi
  echo "$mode"
}

case $verb in
  version)
    find_java
    ensure_built
    echo "Castellan, version $castellan_version, compatible with Apache ZooKeeper 3.4 to 3.9"
    exit 0
    ;;
esac
announce
case $verb in
  start) start ;;
  start-foreground)
    prepare
    exec "$JAVA" "${java_options[@]}" "${server[@]}"
    ;;
  stop) stop ;;
  restart)
    [ -z "$(server_pid "$ZOOPIDFILE")" ] || check || { say "the server was not stopped, because it would not start again"; exit 2; }
    stop
    start
    ;;
  status) status ;;
  print-cmd)
    prepare
    daemon_options
    printf '"%s" ' "$JAVA" "${java_options[@]}" "${server[@]}"
    echo "> \"$ZOO_LOG_DIR/$log_name.out\" 2>&1 < /dev/null"
    ;;
esac
