# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # The parts of bin/castellan share their variables.
# Sourced by bin/castellan: the command restart. What a daemon was started with is read from its process, so no secret is written to a
# file, and daemons of earlier releases need no record. Messages name overrides and variables, but never show their values.

# These decide where the default data is and which Java runs, and differ between shells without anybody meaning them to.
daemons_own_variables="HOME PATH TMPDIR XDG_STATE_HOME XDG_CACHE_HOME STATE_DIRECTORY"

cannot_restart() {
  say "pid $pid was not stopped, because $1"
  exit "${2:-2}"
}

# option_name OPTION [VALUE]: sets name to what the option sets, and length to its number of words.
option_name() {
  name=$1 length=2
  case $1 in
    --override) name="--override ${2%%=*}" ;;
    --override=*) name=${1#*=} name="--override ${name%%=*}" length=1 ;;
    --amqp | --mqtt | --stomp | --schema-registry | --from-env | --*=*) length=1 ;;
  esac
}

# adopt_jvm_options WORD...: keeps what a script with Apache's name has made of variables and files that castellan start does not read.
adopt_jvm_options() {
  local own
  find_java
  find_build
  own=" $(server_flags) -XX:+UseSerialGC -Xshare:auto "
  until [[ $1 == -* ]]; do shift; done
  until [[ $1 == -cp && $3 == io.castellan.server.main.* ]]; do
    case $1 in
      # The scripts split the user's options at white space, so such a word is their own.
      *[[:space:]]* | -Dcastellan.daemon.* | -Dcastellan.archiver.* | -XX:SharedArchiveFile=*/classes-* | -XX:AOTCache=*/classes-*) ;;
      -Dcastellan.version=* | -Dcastellan.readyFile=* | -Dcastellan.log.file=* | -Dcastellan.sample.dir=*) ;;
      -XX:PerfDataSamplingInterval=1000) ;; # The scripts of 0.5 gave it to Java 17.
      *) [[ $own == *" $1 "* ]] || adopted_options+=("$1") ;;
    esac
    shift
  done
  [[ $2 != *:* ]] || adopted_class_path=${2#*:}
  kept+=", its JVM options"
}

# Puts the adopted options first, so that the variables of castellan start win.
export_adopted_options() {
  local word option_kind words flags=""
  split_words "${JVMFLAGS:-} ${SERVER_JVMFLAGS:-} ${CASTELLAN_OPTS:-}"
  for word in "${adopted_options[@]}"; do
    classify_option "$word"
    # An agent that is given twice runs twice.
    [[ $option_kind == monitor && " ${words[*]:-} " == *" $word "* ]] || flags+="$word "
  done
  export JVMFLAGS=$flags${JVMFLAGS:-}
  for word in KAFKA_OPTS KAFKA_HEAP_OPTS; do
    [[ $changed == *" $word"* ]] || unset $word
  done
}

# Sets restart_files and restart_options from the daemon's command line and from this one.
keep_options() {
  local name length given=$'\n'
  set -- ${overrides[@]+"${overrides[@]}"}
  while [ $# -gt 0 ]; do
    option_name "$@"
    given+=$name$'\n'
    shift "$length"
  done
  set -- "${server_words[@]}"
  until [[ ${2:-} == run && ($1 == */castellan-server.jar || $1 == io.castellan.server.Castellan) ]]; do
    case ${1:-} in
      io.castellan.server.main.Kafka) set -- "$1" run --server-properties "${@:3}" ;;
      io.castellan.server.main.QuorumPeerMain) set -- "$1" run --zoo-cfg "${@:3}" ;;
      *)
        shift || cannot_restart "its options are unknown. Run castellan stop, and then the script that has started it"
        continue
        ;;
    esac
    adopt_jvm_options "${server_words[@]}"
    break
  done
  shift 2
  restart_files=() restart_options=()
  while [ $# -gt 0 ]; do
    option_name "$@"
    case $name in
      --zoo-cfg | --server-properties | --from-env | --port-offset=*) restart_files+=("${@:1:length}") ;;
      *) [[ $given == *$'\n'"$name"$'\n'* ]] || restart_options+=("${@:1:length}") kept+=", $name" ;;
    esac
    shift "$length" || break
  done
  restart_options+=(${overrides[@]+"${overrides[@]}"})
}

# Sets restart_files to the server that this command line names.
use_given_files() {
  if [ -n "$samples" ]; then
    restart_files=(${kraft:+--kraft} "--port-offset=$offset")
  else
    restart_files=(${from_env:+--from-env} ${zoo_cfg:+"--zoo-cfg=$(absolute_path "$zoo_cfg")"}
      ${server_properties:+"--server-properties=$(absolute_path "$server_properties")"})
  fi
}

# Sets directory, and corrects restart_files where the daemon's own words would not start the right server.
keep_files() {
  directory=$(readlink "/proc/$pid/cwd")
  if [ -n "$named" ] && ! has_same_files; then # Only its pid file has identified the daemon.
    use_given_files
  elif [ -n "$server_samples" ]; then
    [[ $server_home == "$CASTELLAN_HOME" || ! -e $server_broker_cfg ]] ||
      cannot_restart "it has the files and data of $server_home. Restart it with that installation"
    restart_files=("--port-offset=$server_offset")
    [ -n "$server_zoo_cfg" ] || restart_files+=(--kraft)
  fi
  [ ! "$directory" -ef "/proc/$pid/cwd" ] || return 0
  # An upgrade may have replaced the directory, or a deployment tool may have started the daemon in a temporary one.
  directory=${directory% (deleted)}
  [ -d "$directory" ] || directory=$PWD
  [ -z "$named" ] || use_given_files
}

# Sets variables to the assignments that complete this shell's environment.
keep_variables() {
  local entry name own=$'\n' daemons=$'\n'
  # Unlike the shell's variables, this file has only what the caller has set.
  while IFS= read -r -d '' entry; do own+=${entry%%=*}$'\n'; done <"/proc/$$/environ"
  while IFS= read -r -d '' entry; do
    name=${entry%%=*} daemons+=$entry$'\n'
    if [[ $own == *$'\n'"$name"$'\n'* && " $daemons_own_variables " != *" $name "* ]]; then
      continue
    elif [[ ! $name =~ ^[A-Za-z_][A-Za-z0-9_]*$ ]]; then
      [[ ! $name =~ ^($server_variables)$ ]] || cannot_restart "a shell cannot pass on its variable $name. Set it for this command, with env"
    elif [[ ! $name =~ ^(_|PWD|OLDPWD|SHLVL|SHELLOPTS|BASH.*|E?UID|PPID)$ ]]; then
      variables+=("$entry")
      [[ ! $name =~ ^($server_variables)$ ]] || kept+=", $name"
    fi
  done <"/proc/$pid/environ"
  while IFS= read -r -d '' entry; do
    name=${entry%%=*}
    [[ $name =~ ^($server_variables)$ && $daemons != *$'\n'"$entry"$'\n'* ]] || continue
    changed+=", $name"
    case $name in
      LOG_DIR | JAVA_HOME | CASTELLAN_PID_FILE) variables+=("$name=$(absolute_path "${!name}")") ;;
    esac
    [[ $entry != LOG_DIR=?* ]] || can_create "$(absolute_path "$LOG_DIR")" || cannot_restart "LOG_DIR is not writable: $LOG_DIR"
  done <"/proc/$$/environ"
  mask=$(sed -n 's/^Umask:[[:space:]]*//p' "/proc/$pid/status")
}

# Without /proc, only names can be read reliably, so this command must repeat the daemon's options and variables, with any values.
use_given_options() {
  local word name length missing=""
  [ -n "$named" ] || has_same_files || missing=", $(daemon_options "$pid")"
  for word in "${server_words[@]}"; do # From ps, an option and its value are one word.
    option_name "${word%% *}" "${word#* }"
    case $name in
      "--override "* | --amqp | --mqtt | --stomp | --rabbitmq-conf | --schema-registry | --schema-registry-properties)
        [[ " ${overrides[*]:-} " == *" $name"[\ =]* ]] || missing+=", $name"
        ;;
    esac
  done
  for name in ${server_variable_names//,/ }; do
    printenv "$name" >/dev/null || missing+=", $name"
  done
  [ -z "$missing" ] ||
    cannot_restart "it would lose ${missing#, }. This system does not show their values, so give them again, or run castellan stop and castellan start"
  [ -n "$server_directory" ] || say "the variables and directory of pid $pid cannot be read on this system, so it gets those of this shell"
  [ ! -d "$server_directory" ] || directory=$server_directory
  [ -z "${CASTELLAN_PID_FILE:-}" ] || CASTELLAN_PID_FILE=$pid_file
  use_given_files
  restart_options=(${overrides[@]+"${overrides[@]}"})
}

# Prints an id of this command's files, and then the names of its options and variables, one on each line.
given_names() {
  local name length
  second_daemon_name && echo
  set -- ${overrides[@]+"${overrides[@]}"}
  while [ $# -gt 0 ]; do
    option_name "$@"
    printf '%s\n' "$name"
    shift "$length"
  done
  variable_names | tr , '\n'
}

# A daemon that has died has taken the values with it, and only their names remain beside its pid file.
require_options_of_dead_daemon() {
  local file id missing=""
  while IFS= read -r file; do
    read -r id 2>/dev/null <"$file.names" || continue
    if [ "$id" = "$(second_daemon_name)" ]; then
      missing=$(grep -vxF -e "$(given_names)" "$file.names")
      break
    fi
    [ -n "$named" ] || missing="other config files"
  done <<<"$(stale_pid_files)"
  [ -z "$missing" ] ||
    wrong "the daemon is no longer running, and was started with ${missing//$'\n'/, }. Give the same again, or run castellan start to do without"
}

# as_daemon COMMAND: runs castellan check or start for the new daemon. The variables are exported, because those of env show in ps.
as_daemon() (
  set -- "$BASH" "$CASTELLAN_HOME/bin/castellan" "$1" "${restart_files[@]}" ${restart_options[@]+"${restart_options[@]}"}
  cd "$directory" || exit 1
  [ -z "$mask" ] || umask "$mask"
  if [ ${#variables[@]} -gt 0 ]; then
    # shellcheck disable=SC2086 # A list of names.
    unset $daemons_own_variables
    export "${variables[@]}"
  fi
  [ ${#adopted_options[@]} -eq 0 ] || export_adopted_options
  [[ -z $adopted_class_path || $changed == *" CLASSPATH"* ]] || export CLASSPATH=$adopted_class_path
  exec "$@"
)

# Sets pid to the daemon to restart, or to nothing.
select_for_restart() {
  select_daemons
  pid=${selected[0]:-}
  [ -n "$pid" ] || return 0
  read_server "$pid"
  [[ ${#selected[@]} -eq 1 && (${#matching[@]} -eq 1 || -n $server_samples) ]] ||
    refuse "no daemon has the default files. Run castellan restart with the options of the one that you mean" "${selected[@]}"
}

restart() {
  local pid errors status directory=$PWD mask="" kept="" changed="" variables=() adopted_options=() adopted_class_path=""
  select_for_restart
  if [ -z "$pid" ]; then
    require_options_of_dead_daemon
    stop
    start
    return
  fi
  # Root would otherwise run the server with that user's variables, and leave files that the user cannot write.
  [[ ! -d /proc/$pid || -O /proc/$pid ]] || cannot_restart "it belongs to another user. Run this command as that user" 1
  if { : <"/proc/$pid/environ"; } 2>/dev/null; then
    keep_options
    keep_files
    keep_variables
  else
    use_given_options
  fi
  errors=$(as_daemon check 2>&1) || {
    status=$?
    printf '%s\n' "$errors" >&2
    cannot_restart "it would not start again" $status
  }
  say "restarting pid $pid in $directory: $(daemon_options "$pid")"
  [ -z "$kept" ] || say "keeping ${kept#, }"
  [ -z "$changed" ] || say "taking from this shell: ${changed#, }"
  stop
  as_daemon start
}
