# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # The parts of bin/castellan share their variables.
# Sourced by bin/castellan: turns the options that describe a server into its Java command.

# read_options ARGUMENT...: sets a variable for each option that names a server, and puts the other options into overrides.
read_options() {
  zoo_cfg="" server_properties="" from_env="" kraft="" offset=0 samples="" all="" kind="" count="" node="" overrides=() execute=()
  local -r valued='^--(zoo-cfg|server-properties|rabbitmq-conf|schema-registry-properties|override|port-offset|cluster|ensemble|node)$'
  local option value empty_file="" seen=" "
  while [ $# -gt 0 ]; do
    option=$1 value=""
    if [[ $1 =~ $valued ]]; then
      [ $# -gt 1 ] || wrong "$option requires a value. See castellan $command --help"
      shift
      value=$1
    elif [[ ${1%%=*} =~ $valued ]]; then
      option=${1%%=*} value=${1#*=}
    fi
    case ${value:-$option} in -h | --help) exit_with_help "${help_pages[@]}" ;; esac
    case $option=$value in
      --zoo-cfg= | --server-properties=) empty_file=$option ;;
      --cluster= | --ensemble= | --node=) wrong "$option requires a value. See castellan $command --help" ;;
      --rabbitmq-conf=) option=--amqp ;;
    esac
    case $option in
      --zoo-cfg | --server-properties | --port-offset | --node)
        [[ $seen != *" $option "* ]] || say "$option is given twice. Only the last one counts"
        seen+="$option "
        ;;
    esac
    case $option in
      --zoo-cfg) zoo_cfg=$value ;;
      --server-properties) server_properties=$value ;;
      --from-env) from_env=yes ;;
      --kraft) kraft=yes ;;
      --samples) samples=yes ;;
      --port-offset) offset=$value samples=yes ;;
      --cluster | --ensemble)
        [ -z "$kind" ] || wrong "$option cannot be used with --$kind"
        kind=${option#--} count=$value
        ;;
      --node) node=$value ;;
      --all) all=yes ;;
      --execute) execute=(--execute) ;;
      --amqp | --mqtt | --stomp | --schema-registry) overrides+=("$option") ;;
      --rabbitmq-conf | --schema-registry-properties) overrides+=("$option" "$(absolute_path "$value")") ;;
      --override) overrides+=(--override "$value") ;;
      *) wrong "unknown option $option. See castellan $command --help" ;;
    esac
    shift
  done
  # Empty unless the options name a server.
  named=$zoo_cfg$server_properties$from_env$kraft$samples$kind
  # A script may leave one side's file empty, but an unset variable must not select the samples or another daemon.
  [[ -z $empty_file || -n $named$all ]] || wrong "$empty_file is empty. Is a shell variable not set?"
}

# The shell's arithmetic would end the wait at once for a value such as 2m.
check_timeouts() {
  local name
  for name in CASTELLAN_START_TIMEOUT CASTELLAN_STOP_TIMEOUT; do
    [[ ${!name:-0} =~ ^(0|[1-9][0-9]{0,8})$ ]] || wrong "$name must be a number of seconds, not ${!name}"
  done
}

reject_conflicts() {
  [[ $offset =~ ^(0|[1-9][0-9]{0,4})$ && $offset -le 50000 ]] || wrong "--port-offset requires a number from 0 to 50000, not $offset"
  [[ -z $all || $command == stop ]] || wrong "--all is an option of castellan stop only"
  [[ -z $all || -z $named ]] || wrong "--all cannot be used with options that name one daemon"
  [[ ${#execute[@]} -eq 0 || $command == accept-loss ]] || wrong "--execute is an option of castellan accept-loss only"
  [[ -z $kind || $command == run ]] || wrong "--$kind is an option of castellan run only"
  [[ -z $node || -n $kind ]] || wrong "--node requires --cluster or --ensemble"
  [[ -z $from_env || -z $zoo_cfg$server_properties ]] ||
    wrong "--from-env cannot be used with --zoo-cfg or --server-properties. Use either variables or files"
  [ -n "$zoo_cfg$server_properties$from_env" ] || return 0
  [ -z "$kind" ] || wrong "--$kind writes its own files, so it cannot be used with --zoo-cfg, --server-properties or --from-env"
  [ -z "$kraft" ] || wrong "--kraft selects config/server-kraft.properties. In your own configuration, set process.roles instead"
  [ -z "$samples" ] || wrong "--port-offset and --samples apply to the files in config/. In your own configuration, set the ports instead"
}

# Chooses the samples unless the options name a configuration. Sets arguments (of the main program), sides and pid_name.
choose_files() {
  pid_name=castellan arguments=()
  if [ -n "$from_env" ]; then
    arguments=(--from-env)
  elif [ -z "$zoo_cfg$server_properties" ]; then
    samples=yes properties=("-Dcastellan.console.default.listener=127.0.0.1:$((8048 + offset))")
    cd "$CASTELLAN_HOME" || exit 1 # The samples' relative paths start here.
    server_properties=$CASTELLAN_HOME/config/server${kraft:+-kraft}.properties pid_name+=${kraft:+-kraft}
    [ -n "$kraft" ] || zoo_cfg=$CASTELLAN_HOME/config/zoo.cfg
    [ "$offset" -eq 0 ] || arguments=("--port-offset=$offset") pid_name+=-offset-$offset
  elif [ -z "$server_properties" ]; then
    pid_name=castellan-zookeeper
  elif [ -z "$zoo_cfg" ]; then
    pid_name=castellan-broker
  fi
  # In the process table stand the names by which scripts and monitors look for the originals, kafka.Kafka between spaces.
  sides=-Dcastellan.sides=
  if [ -n "$zoo_cfg" ]; then
    arguments+=(--zoo-cfg "$zoo_cfg")
    sides+="org.apache.zookeeper.server.quorum.QuorumPeerMain "
  fi
  if [ -n "$server_properties" ]; then
    arguments+=(--server-properties "$server_properties")
    sides+=" kafka.Kafka "
  fi
  # Only the server knows which sides the variables select.
  [ -z "$from_env" ] || sides+="org.apache.zookeeper.server.quorum.QuorumPeerMain  kafka.Kafka "
  arguments+=(${overrides[@]+"${overrides[@]}"})
}

# add_log_properties OPTIONS: tells the server where to look for a logging file, and sets the variables that such files expect.
add_log_properties() {
  local file dirs=() logs=${LOG_DIR:-}
  for file in "${server_properties:-}" "${zoo_cfg:-}"; do
    case $file in */*) dirs+=("${file%/*}") ;; ?*) dirs+=(.) ;; esac
  done
  [ -z "${zoo_cfg:-}$from_env" ] || dirs+=("${ZOOCFGDIR:-}")
  # Where the images of Apache, Bitnami and Confluent read them.
  [ -z "$from_env" ] || dirs+=("${ZOO_CONF_DIR:-}" /mnt/shared/config /bitnami/kafka/config /opt/bitnami/{kafka/config,zookeeper/conf} /etc/kafka /conf "$CASTELLAN_HOME"/{config,conf})
  find_log_config "$1" ${dirs[@]+"${dirs[@]}"} || return 0
  [ -n "$logs" ] || logs=$(default_log_dir 2>/dev/null) || logs=$CASTELLAN_HOME/logs
  properties+=(${log_config_flags[@]+"${log_config_flags[@]}"} -Dkafka.logs.dir="$logs" -Dzookeeper.log.dir="${ZOO_LOG_DIR:-$logs}")
  [ -z "${ZOO_LOG4J_PROP:-}" ] || properties+=(-Dzookeeper.root.logger="$ZOO_LOG4J_PROP")
}

# Sets java_command, with all but the options that only a daemon has, and main. The jar is run with -jar if it can be: what its
# manifest opens costs no time at the start, as the option --add-opens does.
prepare() {
  find_java
  local options="${KAFKA_LOG4J_OPTS:-} ${JVMFLAGS:-} ${SERVER_JVMFLAGS:-} ${CASTELLAN_OPTS:-}"
  if [ -n "$from_env" ]; then
    load image-options
    options=$(image_jvm_options "$options") || exit
    properties=("$(default_data_flag)")
  elif [ -n "${KAFKA_OPTS:-}${KAFKA_HEAP_OPTS:-}" ]; then
    say "KAFKA_OPTS and KAFKA_HEAP_OPTS are ignored by bin/castellan. Set JVM options in CASTELLAN_OPTS"
  fi
  ensure_built "$options"
  add_log_properties "$options"
  main=(-jar "$castellan_jar")
  if [ -n "${CLASSPATH:-}" ]; then
    find_class_path
    main=("${class_path_flags[@]}" io.castellan.server.Castellan)
  fi
  server_options=$options
  options="$(default_heap 1g "$options")$options"
  [ -z "$samples" ] || enter_sample_dir "$zoo_cfg" "$server_properties"
  find_sample_dir "${zoo_cfg:-}" "${server_properties:-}"
  properties+=(${sample_flags[@]+"${sample_flags[@]}"})
  split_words "$(server_flags) $(gc_flags "$options")"
  java_command=("$JAVA" "${words[@]}" ${archive_flags[@]+"${archive_flags[@]}"} ${properties[@]+"${properties[@]}"})
  split_words "$options"
  java_command+=("${words[@]}")
}

# Also runs inspect and accept-loss.
check() {
  prepare
  if [ "$command" = check ]; then
    [ -z "$samples" ] || say "checking ${zoo_cfg:+$zoo_cfg and }$server_properties"
    check_jvm_options "$server_options"
  fi
  export CASTELLAN_OPTS="${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-} $server_options" # For the warning about JMX.
  find_check_command "${java_command[@]}"
  protect_server
  exec "${check_command[@]}" "${main[@]}" "$command" "${arguments[@]}" ${execute[@]+"${execute[@]}"}
}

# Hands the Java command of a server to LocalClusterMain, which runs several.
run_cluster() {
  local member
  prepare
  enter_data_parent_dir
  java_command+=("${main[@]}")
  arguments=("$CASTELLAN_HOME/bin" "${#java_command[@]}" "${java_command[@]}" "--$kind" "$count" --port-offset "$offset"
    ${kraft:+--kraft} ${node:+--node "$node"} ${overrides[@]+"${overrides[@]}"})
  [ -n "$node" ] || run_cluster_main
  # One server runs in the place of this shell, so that every signal reaches it.
  member=$(run_cluster_main) || exit
  split_words "$member"
  exec "$JAVA" "${words[0]}" "${java_command[@]:1}" "${words[@]:1}"
}

run_cluster_main() {
  local name
  for name in $jvm_variables; do # They are meant for the servers, which get them back.
    [ -z "${!name:-}" ] || export "CASTELLAN_NODE_OPTS_$name=${!name}"
    unset "$name"
  done
  run_tool 32m "" LocalClusterMain "${arguments[@]}"
}

server_command() {
  local argument
  active_service="" properties=() help_pages=("$command" server-options)
  if [[ $command == inspect || $command == accept-loss ]]; then
    help_pages=(inspect)
    for argument; do
      case $argument in -h | --help) exit_with_help inspect ;; esac
    done
    [ "${1:-}" != --execute ] || set -- "${@:2}" --execute
    if [[ ${1:--} != -* ]]; then # Directories
      read_options
      arguments=("$@")
      check
    fi
  fi
  read_options "$@"
  reject_conflicts
  [ -z "$kind" ] || run_cluster
  if [[ -z $named && $CASTELLAN_HOME == */usr/share/castellan ]]; then
    load package
    choose_service_or_samples
  fi
  choose_files
  case $command in
    run)
      prepare
      exec "${java_command[@]}" "$sides" "${main[@]}" run "${arguments[@]}"
      ;;
    check) check ;;
    inspect | accept-loss)
      [ -z "$samples" ] || wrong "name the node's directories, or add --zoo-cfg, --server-properties or --from-env. See castellan $command --help"
      check
      ;;
    *)
      [ "$command" = status ] || check_timeouts
      load daemons
      load control
      load restart
      find_pid_file
      "$command"
      ;;
  esac
}
