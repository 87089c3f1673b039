# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # bin/castellan sets the variables that describe its command line, and reads the results.
# Sourced by bin/castellan: finds the running servers of this installation, whichever script started them. It reads the system
# properties that mark_daemon puts on their command lines, which unlike a pid file cannot be stale or belong to another installation.

# The environment variables that are known to configure a server, as a regular expression.
server_variables='(CASTELLAN|KAFKA|ZOO|ZK_|RABBITMQ|SCHEMA_REGISTRY|JMX)[^=]*|(SERVER_)?JVMFLAGS|[A-Z_]*JAVA_[A-Z_]*|CLASSPATH|LOG_DIR'

# candidate_pids [TEXT]: prints the pids of the processes whose command line has the text, or else mentions this installation.
# shellcheck disable=SC2120 # Most callers take the default.
candidate_pids() {
  local line text=${1:-$CASTELLAN_HOME/}
  if [ -r "/proc/$$/cmdline" ]; then
    # With -F, BusyBox's grep would stop at the zero byte after the first argument. A dot stands for each special character.
    grep -ls -e "${text//[\\[*^$]/.}" /proc/[0-9]*/cmdline | while IFS= read -r line; do echo "${line//[!0-9]/}"; done
  else
    ps axww -o pid= -o args= | while read -r line; do [[ $line != *"$text"* ]] || echo "${line%% *}"; done
  fi
}

# read_server PID: sets the server_* variables from the command line of the process.
read_server() {
  local word line words=()
  server_home="" server_jar="" server_zoo_cfg="" server_broker_cfg="" server_pid_file="" server_overrides="" server_from_env="" server_sides=""
  server_offset=0 server_samples="" server_directory="" server_variable_names=""
  if [ -r "/proc/$1/cmdline" ]; then
    while IFS= read -r -d '' word; do words+=("$word"); done 2>/dev/null <"/proc/$1/cmdline"
  else
    line=$(ps -ww -p "$1" -o args= 2>/dev/null)
    while IFS= read -r word; do words+=("$word"); done <<<"${line// -/$'\n'-}"
  fi
  for word in ${words[@]+"${words[@]}"}; do
    case $word in
      -Dcastellan.daemon.home=*) server_home=${word#*=} ;;
      -Dcastellan.daemon.zooCfg=*) server_zoo_cfg=${word#*=} ;;
      -Dcastellan.daemon.serverProperties=*) server_broker_cfg=${word#*=} ;;
      -Dcastellan.daemon.pidFile=*) server_pid_file=${word#*=} ;;
      -Dcastellan.daemon.overrides=*) server_overrides=${word#*=} ;;
      -Dcastellan.daemon.directory=*) server_directory=${word#*=} ;;
      -Dcastellan.daemon.variables=*) server_variable_names=${word#*=} ;;
      -Dcastellan.console.default.listener=*) server_samples=yes ;;
      --port-offset=*) server_offset=${word#*=} ;;
      --from-env) server_from_env=yes ;;
      -Dcastellan.sides=* | *.QuorumPeerMain | kafka.Kafka) server_sides=yes ;;
      /*/castellan-server.jar) server_jar=$word ;;
      /*/castellan-server.jar:*) [ -n "$server_jar" ] || server_jar=${word%%:*} ;;
    esac
  done
  case ${server_broker_cfg#"$server_home"/config/} in server.properties | server-kraft.properties) ;; *) server_samples="" ;; esac
  server_words=(${words[@]+"${words[@]}"})
}

# Whether the server that read_server has read runs this installation's jar.
runs_own_jar() {
  case $server_jar in
    "$CASTELLAN_HOME"/lib/castellan-server.jar | "$CASTELLAN_HOME"/server/target/dist/*) return 0 ;;
  esac
  return 1
}

# sees_same_files PID: false for a process in a container, which may have its own files at the same paths.
sees_same_files() {
  [[ ! -d /proc/$1/root || /proc/$1/root$CASTELLAN_HOME/bin -ef $CASTELLAN_HOME/bin ]]
}

# Sets daemons and foreground_servers to the pids of this installation's servers.
find_servers() {
  local pid
  daemons=() foreground_servers=()
  for pid in $(candidate_pids); do
    sees_same_files "$pid" || continue
    read_server "$pid"
    if [ "$server_home" = "$CASTELLAN_HOME" ]; then
      daemons+=("$pid")
    elif [ -n "$server_sides" ] && runs_own_jar; then
      foreground_servers+=("$pid")
    fi
  done
}

# same_file ARGUMENT PATH: whether a file on this command line is the one that a daemon was started with, or both are absent.
same_file() {
  [[ $(absolute_path "$1") == "$2" || $1 -ef $2 ]]
}

# Whether the server that read_server has read was started with the files on this command line.
has_same_files() {
  [[ $server_from_env == "$from_env" && $server_offset == "$offset" ]] &&
    same_file "$zoo_cfg" "$server_zoo_cfg" && same_file "$server_properties" "$server_broker_cfg"
}

shares_a_file() {
  [ "$server_offset" = "$offset" ] || return 1
  { [ -n "$zoo_cfg" ] && same_file "$zoo_cfg" "$server_zoo_cfg"; } ||
    { [ -n "$server_properties" ] && same_file "$server_properties" "$server_broker_cfg"; }
}

# Sets matching to the daemons that this command line names, and overlapping to those that have only one of its files.
match_daemons() {
  local pid
  matching=() overlapping=() daemons=() foreground_servers=()
  if [ -z "${CASTELLAN_PID_FILE:-}" ]; then
    find_servers
    for pid in ${daemons[@]+"${daemons[@]}"}; do
      read_server "$pid"
      if has_same_files; then
        matching+=("$pid")
      elif shares_a_file; then
        overlapping+=("$pid")
      fi
    done
  fi
  pid=$(server_pid "$pid_file")
  [ -n "$pid" ] || return 0
  read_server "$pid"
  # Only the pid file identifies a daemon that an earlier release started, or whose installation has since been moved.
  if [ -n "${CASTELLAN_PID_FILE:-}" ] || { [ -z "$server_home" ] && runs_own_jar; } || [[ -n $server_jar && ! -e $server_jar && $server_home != "$CASTELLAN_HOME" ]]; then
    matching+=("$pid") daemons+=("$pid")
  fi
}

# shell_word TEXT: prints the text so that it can be pasted into a shell.
shell_word() {
  if [[ $1 == *[!A-Za-z0-9/._+:=@-]* ]]; then printf '%q' "$1"; else printf '%s' "$1"; fi
}

# daemon_options PID: prints the options of castellan that name the daemon.
daemon_options() {
  local options=""
  read_server "$1"
  if [ "$server_offset" != 0 ]; then
    [ -n "$server_zoo_cfg" ] || options="--kraft "
    printf '%s' "$options--port-offset $server_offset"
    return
  fi
  [ -z "$server_from_env" ] || options+=" --from-env"
  [ -z "$server_zoo_cfg" ] || options+=" --zoo-cfg $(shell_word "$server_zoo_cfg")"
  [ -z "$server_broker_cfg" ] || options+=" --server-properties $(shell_word "$server_broker_cfg")"
  printf '%s' "${options# }"
}

list_daemons() {
  local pid
  for pid; do printf '  pid %s: %s\n' "$pid" "$(daemon_options "$pid")"; done
}

# refuse MESSAGE PID...: exits because the command line does not say clearly enough which of these daemons it means.
refuse() {
  say "$1"
  shift
  list_daemons "$@" >&2
  exit 2
}

# Sets selected to the daemons that stop and status apply to. Without options, that is every daemon, unless one has the default files.
select_daemons() {
  match_daemons
  selected=(${matching[@]+"${matching[@]}"})
  if [ -n "$all" ] || { [ -z "$named" ] && [ ${#matching[@]} -eq 0 ]; }; then
    selected=(${daemons[@]+"${daemons[@]}"})
  fi
}

# Mentions the servers that are running although the command has found no daemon.
report_other_servers() {
  if [ ${#daemons[@]} -gt 0 ]; then
    say "these daemons have other files:"
    list_daemons "${daemons[@]}" >&2
  fi
  [ ${#foreground_servers[@]} -eq 0 ] ||
    say "a server runs in the foreground, pid ${foreground_servers[*]}. Manage it with the terminal or service manager that started it"
}

# exit_if_other_installation CODE: exits if another installation runs a file on this command line, as it does after an upgrade.
exit_if_other_installation() {
  local pid
  for pid in $(candidate_pids castellan.daemon.home=); do
    sees_same_files "$pid" || continue
    read_server "$pid"
    if [[ -n $server_home && $server_home != "$CASTELLAN_HOME" ]] && shares_a_file; then
      say "pid $pid runs these files from another installation. Use $(shell_word "$server_home/bin/castellan") for it"
      exit "$1"
    fi
  done
}

# Exits if a daemon already uses the files on this command line. The exit code is 0 only if nothing else differs.
exit_if_running() {
  local pid
  match_daemons
  [ ${#overlapping[@]} -eq 0 ] || {
    say "a running daemon already uses one of these files. Stop it first:"
    list_daemons "${overlapping[@]}" >&2
    exit 1
  }
  [ ${#matching[@]} -gt 0 ] || return 0
  pid=${matching[0]}
  read_server "$pid"
  if [ -z "$server_home" ] || { has_same_files && [ -z "$from_env" ] && [ "$server_overrides" = "$(overrides_checksum)" ]; }; then
    say "already running, pid $pid"
    exit 0
  elif ! has_same_files; then
    say "$pid_file belongs to pid $pid, which was started with $(daemon_options "$pid"). Stop it, or set CASTELLAN_PID_FILE to another file"
  elif [ -n "$from_env" ]; then
    say "pid $pid was already started with --from-env. Use castellan restart to apply the current variables, or set CASTELLAN_PID_FILE to start a second daemon"
  else
    say "pid $pid already runs these files with other overrides. Use castellan restart to apply these, or a copy of the files to start a second daemon"
  fi
  exit 1
}

# Lets a later start notice that its overrides differ from those of the running daemon.
overrides_checksum() {
  [ ${#overrides[@]} -eq 0 ] || printf '%s\n' "${overrides[@]}" | cksum | tr -d ' '
}

# Prints the names of the variables that configure a server and are set, each followed by a comma.
variable_names() {
  compgen -e | grep -xE "$server_variables" | grep -vxE 'JAVA_HOME|CASTELLAN_(PROFILE|TOOL_OPTS|START_TIMEOUT|STOP_TIMEOUT)' | tr '\n' ,
}

# Prints the name for the pid and log files of a daemon whose usual name is taken. It stays the same for the same files.
second_daemon_name() {
  local checksum file=${server_properties:-${zoo_cfg:-env}}
  checksum=$(cksum <<<"$(absolute_path "$zoo_cfg") $(absolute_path "$server_properties")")
  file=${file##*/}
  file=${file%.*}
  printf '%s' "$pid_name-${file//[!A-Za-z0-9._-]/_}-${checksum%% *}"
}

# Prints the pid files that this command line names and whose process no longer exists, one per line.
stale_pid_files() {
  local file files=("$pid_file")
  if [ -n "${CASTELLAN_PID_FILE:-}" ]; then
    :
  elif [ -z "$named" ]; then
    files=("${pid_file%/*}"/castellan*.pid)
  else
    files+=("${pid_file%/*}/$(second_daemon_name).pid")
  fi
  for file in "${files[@]}"; do
    [[ ! -r $file || -n $(server_pid "$file") ]] || printf '%s\n' "$file"
  done
}

# stop_daemon PID
stop_daemon() {
  read_server "$1"
  if ! kill "$1" 2>/dev/null && alive "$1"; then
    say "cannot stop pid $1, because it belongs to another user. Run this command as that user"
    exit 1
  fi
  if ! wait_until_gone "$1" "${CASTELLAN_STOP_TIMEOUT:-60}"; then
    say "pid $1 is still running ${CASTELLAN_STOP_TIMEOUT:-60} s after SIGTERM. Check its log, or raise CASTELLAN_STOP_TIMEOUT"
    exit 1
  fi
  [ "$(read_pid "$server_pid_file")" != "$1" ] || rm -f "$server_pid_file"{,.names}
}

# stop_daemons PID...: stops the brokers first, because their controlled shutdown needs ZooKeeper.
stop_daemons() {
  local pid brokers=() rest=()
  for pid; do
    read_server "$pid"
    if [ -z "$server_zoo_cfg" ]; then brokers+=("$pid"); else rest+=("$pid"); fi
  done
  for pid in ${brokers[@]+"${brokers[@]}"} ${rest[@]+"${rest[@]}"}; do
    [ $# -eq 1 ] || say "stopping pid $pid"
    stop_daemon "$pid"
  done
}

# await_start PID READY_FILE PROGRESS_FILE SECONDS: like wait_until_ready, but returns 3 if the server keeps waiting for a quorum.
# The first member of an ensemble does so until the next one starts, which may well be the caller's next command.
await_start() {
  local second status without_quorum=0
  for ((second = 0; second < $4; second++)); do
    wait_until_ready "$1" "$2" 1
    status=$?
    [ $status -eq 2 ] || return $status
    if grep -qsx "no quorum" "$3"; then without_quorum=$((without_quorum + 1)); else without_quorum=0; fi
    [ $without_quorum -lt 5 ] || return 3
  done
  return 2
}
