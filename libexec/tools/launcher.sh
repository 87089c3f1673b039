# shellcheck shell=bash
# Sourced by the launchers of Apache's client tools. Selects a release from tools.txt, downloads its jars on first use, and
# replaces the shell with the tool's JVM, so that the tool has the caller's input, signals and exit code.
set -u
tools_metadata=$(cd -P "$(dirname "${BASH_SOURCE[0]}")" >/dev/null && pwd -P)
# shellcheck source-path=SCRIPTDIR source=../castellan-env.sh
. "$tools_metadata/../castellan-env.sh"

# ---- Selecting a release ---------------------------------------------------------------------------------------------

# has_selector SELECTORS ARGUMENT...: whether an argument matches one of the space-separated selectors.
has_selector() {
  local selectors selector argument
  read -r -a selectors <<<"$1"
  shift
  for selector in "${selectors[@]}"; do
    for argument; do
      # shellcheck disable=SC2053 # a selector that is not an option is a pattern
      case $selector in
        # Apache's option parser also accepts --option=value and -option.
        -*) [[ ${argument%%=*} != "$selector" && -${argument%%=*} != "$selector" ]] || return 0 ;;
        *) [[ ${argument#--*=} != $selector ]] || return 0 ;;
      esac
    done
  done
  return 1
}

# select_tool TOOL ARGUMENT...: sets release, heap and main_class from the first row of the tool that fits the arguments.
select_tool() {
  local wanted=$1 tool selectors
  shift
  while read -r tool release heap main_class selectors; do
    if [ "$tool" = "$wanted" ] && { [ -z "$selectors" ] || has_selector "$selectors" "$@"; }; then
      return 0
    fi
  done <"$tools_metadata/tools.txt"
  say "$tools_metadata/tools.txt has no row for $wanted. Restore the file"
  exit 1
}

# select_class CLASS ARGUMENT...: like select_tool, for a class name. Any past or present name of a tool's class selects the tool.
select_class() {
  local wanted=$1 tool
  shift
  while read -r tool release heap main_class _; do
    # shellcheck disable=SC2053 # the class may be a pattern
    [[ $tool == [!#]* && $wanted == $main_class ]] || continue
    if [ "$tool" = kafka-run-class.sh ]; then
      main_class=$wanted
    else
      select_tool "$tool" "$@"
    fi
    return
  done <"$tools_metadata/tools.txt"
}

# ---- Finding and downloading jars ------------------------------------------------------------------------------------

# Sets download_dir, which is empty if the user has no home directory.
find_download_dir() {
  local cache=${XDG_CACHE_HOME:-${HOME:+$HOME/.cache}}
  download_dir=${CASTELLAN_TOOLS_DIR:-${cache:+$cache/castellan/tools}}
  [[ $download_dir != [!/]* ]] || download_dir=$PWD/$download_dir
}

# need_download_dir: exits unless download_dir can hold the jars of a class path.
need_download_dir() {
  case $download_dir in
    "") say "cannot choose a directory for the tools because HOME is not set. Set CASTELLAN_TOOLS_DIR to a writable directory" ;;
    *:*) say "the tools directory $download_dir contains a colon, which a Java class path cannot. Choose another with CASTELLAN_TOOLS_DIR" ;;
    *) return 0 ;;
  esac
  exit 2
}

# find_release RELEASE: sets release_dir and jars from the first directory that has all of the release's jars. Fails if none has.
find_release() {
  local kind sha256 coordinates name
  find_download_dir
  for release_dir in "$download_dir" "$CASTELLAN_HOME/tools"; do
    [ -n "$release_dir" ] || continue
    jars=()
    while read -r kind sha256 _ coordinates; do
      [ "$kind" = jar ] || continue
      name=${coordinates#*:}
      name=$release_dir/${name//:/-}-${sha256:0:12}.jar # as in ChecksumPinnedJar.fileName()
      [[ -s $name && -r $name ]] || continue 2
      jars+=("$name")
    done <"$tools_metadata/$1.lock"
    [ ${#jars[@]} -eq 0 ] || return 0
  done
  return 1
}

# run_installer ARGUMENT...: runs ClientToolsMain, which must neither consume the tool's input nor write to its output.
run_installer() {
  local options=() maven_options maven pid status
  find_build >&2 </dev/null
  if [ ! -d "$castellan_resolver_lib" ]; then
    say "cannot download the tools because $castellan_resolver_lib is missing. Run bin/castellan build, or reinstall Castellan"
    exit 1
  fi
  [ -z "${HOME:-}" ] || options+=("-Duser.home=$HOME")
  if [ -z "${MAVEN_HOME:-}" ] && maven=$(command -v mvn) && maven=$(readlink -f "$maven" 2>/dev/null); then
    options+=("-Dmaven.home=${maven%/bin/*}") # for the global conf/settings.xml
  fi
  read -r -d '' -a maven_options <<<"${MAVEN_OPTS:-}"
  drop_server_options
  "$JAVA" -XX:TieredStopAtLevel=1 -Dcastellan.log.level=OFF -Dcastellan.log.burst=0 ${options[@]+"${options[@]}"} \
    ${maven_options[@]+"${maven_options[@]}"} -cp "$castellan_jar:$castellan_resolver_lib/*" \
    io.castellan.server.tool.clienttools.ClientToolsMain "$@" >&2 </dev/null &
  # The installer runs in the background, so that a signal sent only to this shell can be forwarded at once.
  pid=$!
  trap 'kill $pid 2>/dev/null; wait $pid; exit 129' HUP
  trap 'kill $pid 2>/dev/null; wait $pid; exit 130' INT
  trap 'kill $pid 2>/dev/null; wait $pid; exit 143' TERM
  wait $pid
  status=$?
  trap - HUP INT TERM
  [ $status -eq 0 ] || exit $status
}

# Exits with the name of the command that does the work of the selected tool, if there is one.
refuse_download() {
  local instead=""
  case ${main_class##*.} in
    TopicCommand | GetOffsetShell) instead='"castellan topic"' ;;
    ConfigCommand) instead='"castellan topic alter" or "castellan user"' ;;
    ConsoleProducer) instead='"castellan produce"' ;;
    ConsoleConsumer) instead='"castellan consume"' ;;
    *GroupCommand | GroupsCommand) instead='"castellan group" or "castellan lag"' ;;
    AclCommand) instead='"castellan acl"' ;;
    ReassignPartitionsCommand) instead='"castellan rebalance" or "castellan drain"' ;;
    BrokerApiVersionsCommand | MetadataQuorumCommand | ClusterTool) instead='"castellan health"' ;;
    MirrorMaker) instead='"castellan mirror"' ;;
    ZooKeeperMain*) instead='"castellan console" or "zkServer.sh status"' ;;
  esac
  say "${0##*/} needs Apache's jars, which the slim image lacks. Use ${instead:+$instead, or }the default image. To download the jars, run \"castellan tools install $release\""
  exit 1
}

# Sets JAVA and jars for the selected release, after downloading it if necessary.
ensure_release() {
  find_java
  ! find_release "$release" || return 0
  [ ! -e "$CASTELLAN_HOME/docker/slim" ] || refuse_download # A pod may have no route out, and a probe no time to wait.
  need_download_dir
  say "installing Apache's $release tools on first use"
  run_installer install "$download_dir" "$tools_metadata/$release.lock"
  if ! find_release "$release"; then
    say "the jars of $release are not readable in $download_dir. Check its permissions"
    exit 1
  fi
}

# ---- Starting the JVM ------------------------------------------------------------------------------------------------

# start_command: begins java_command with the options that every tool gets. Later options override them.
start_command() {
  # The compression libraries, Netty and JLine would otherwise cause warnings.
  java_command=("$JAVA" -Djava.awt.headless=true --enable-native-access=ALL-UNNAMED)
  [ "$java_major" -gt "$newest_known_java" ] || java_command+=(--sun-misc-unsafe-memory-access=allow)
}

# The clients of these releases cannot log in with SASL since Java 24; see SubjectAgent.java.
add_agent() {
  [[ $release == kafka-[12].* ]] || return 0
  local agent=$CASTELLAN_HOME/lib/castellan-agent.jar
  if ! is_release; then
    load_checkout
    find_dist || return 0
    agent=$castellan_cache/castellan-agent.jar
  fi
  # The JVM takes what follows an equals sign for the agent's options.
  [[ ! -f $agent || $agent == *=* ]] || java_command+=("-javaagent:$agent")
}

# add_options TEXT: adds the words of TEXT to java_command. Like Apache's scripts, it splits at white space and ignores quotes.
add_options() {
  local words
  read -r -d '' -a words <<<"$1"
  java_command+=(${words[@]+"${words[@]}"})
}

# add_class_path ENTRY...: as in Kafka's scripts, the user's CLASSPATH comes first, and the jars that were added to libs/ count.
# The server's jars are left out, because they would replace Apache's main classes and the tools' logging.
add_class_path() {
  local IFS=: entry entries first=() last=()
  read -r -a entries <<<"${CLASSPATH:-}"
  for entry in ${entries[@]+"${entries[@]}"}; do
    case $entry in
      */castellan-server.jar | */castellan-entry-points.jar) continue ;;
      *\*) [ ! -e "${entry%\*}castellan-entry-points.jar" ] || continue ;;
    esac
    first+=("$entry")
  done
  for entry in "$CASTELLAN_HOME"/libs/*.jar; do
    [[ ! -f $entry || $entry == */castellan-entry-points.jar || $entry == */connect-file-* ]] || last+=("$entry")
  done
  set -- ${first[@]+"${first[@]}"} "$@" ${last[@]+"${last[@]}"}
  java_command+=(-cp "$*")
}

# is_own_log_file FILE: whether the file exists, and is not an unedited sample.
is_own_log_file() {
  [ -f "$1" ] && find_log_samples "$1" && [ "$log_samples" = : ]
}

# add_kafka_logging NAME: KAFKA_LOG4J_OPTS, or else the file that Apache's script would read from config/, or else the default.
add_kafka_logging() {
  local config=$CASTELLAN_HOME/config/$1
  if [[ $release == zookeeper-* ]]; then
    java_command+=("-Dlogback.configurationFile=$tools_metadata/logging/zookeeper-logback.xml")
  elif [ -n "${KAFKA_LOG4J_OPTS:-}" ]; then
    :
  elif [[ ${jars[*]} == *"$release_dir"/reload4j-* ]]; then
    ! is_own_log_file "$config-log4j.properties" || java_command+=("-Dlog4j.configuration=file:$config-log4j.properties")
  elif is_own_log_file "$config-log4j2.yaml"; then
    java_command+=("-Dlog4j2.configurationFile=$config-log4j2.yaml")
  elif [ "$1" = connect ]; then
    java_command+=(-Dlog4j2.configurationFile=connect-log4j2.properties)
  fi
  add_options "${KAFKA_LOG4J_OPTS:-}"
}

# Whether the selected class is MirrorMaker, a Connect worker or an application. Only its operator knows how much memory that needs.
is_service() {
  [[ $main_class == *.MirrorMaker || ! $main_class =~ ^(kafka|org\.apache\.(kafka\.(tools|shell)|zookeeper))\. ]]
}

# kafka_command [LOGGING [OPTIONS]]: sets java_command for the selected class, from the variables that Kafka's scripts read.
# The caller adds the options afterwards.
kafka_command() {
  local jmx=${KAFKA_JMX_OPTS:-} fit_flags=""
  start_command
  add_agent
  [ -n "${KAFKA_HEAP_OPTS:-}" ] || is_service ||
    fit_tool "$heap" "${KAFKA_JVM_PERFORMANCE_OPTS:-} ${KAFKA_OPTS:-} ${CASTELLAN_TOOL_OPTS:-} ${2:-}"
  add_options "${KAFKA_HEAP_OPTS:--Xmx$heap} $fit_flags ${KAFKA_JVM_PERFORMANCE_OPTS:-} ${KAFKA_GC_LOG_OPTS:-}"
  if [ -n "${JMX_PORT:-}" ]; then
    jmx="${jmx:--Dcom.sun.management.jmxremote.authenticate=false -Dcom.sun.management.jmxremote.ssl=false}"
    jmx+=" -Dcom.sun.management.jmxremote.port=$JMX_PORT"
  fi
  add_options "$jmx"
  java_command+=("-Dkafka.logs.dir=${LOG_DIR:-$CASTELLAN_HOME/logs}")
  add_kafka_logging "${1:-tools}"
  if [ -n "${KAFKA_DEBUG:-}" ]; then
    add_options "${JAVA_DEBUG_OPTS:--agentlib:jdwp=transport=dt_socket,server=y,suspend=${DEBUG_SUSPEND_FLAG:-n},address=${JAVA_DEBUG_PORT:-5005}}"
  fi
  add_class_path "$tools_metadata/logging" "${jars[@]}"
  add_options "${KAFKA_OPTS:-} ${CASTELLAN_TOOL_OPTS:-}"
}

# fit_fetches ARGUMENT...: sets fetch_options. A consumer asks each broker for 50 MiB at a time, which a small heap cannot hold.
fit_fetches() {
  local argument option=--command-property
  fetch_options=()
  [[ -n ${small_heap_mib:-} && $# -gt 0 && $* != *fetch.max.bytes* ]] || return 0
  case $release:${main_class##*.} in
    kafka-4*:ConsoleConsumer | kafka-4*:ConsoleShareConsumer | kafka-4*:*ConsumerPerformance) ;;
    kafka-3*:ConsoleConsumer) option=--consumer-property ;;
    *) return 0 ;;
  esac
  for argument; do
    [[ $argument != -*consumer-p* ]] || option=--consumer-property # The tools refuse the old name beside the new one.
    [ ! -f "${argument#-*=}" ] || ! grep -qs '^[[:blank:]]*fetch\.max\.bytes' -- "${argument#-*=}" || return 0
  done
  fetch_options=("$option" "fetch.max.bytes=$((small_heap_mib * 1048576 / 32))")
}

# run_kafka_tool TOOL ARGUMENT...
run_kafka_tool() {
  select_tool "$@"
  [ "$1" = kafka-mirror-maker.sh ] || drop_kafka_server_options # Like a Connect worker, that is a server.
  shift
  ensure_release
  kafka_command
  fit_fetches "$@"
  protect_server
  exec "${java_command[@]}" "$main_class" ${fetch_options[@]+"${fetch_options[@]}"} "$@"
}

need_log_dir() {
  [ -n "${LOG_DIR:-}" ] || LOG_DIR=$(default_log_dir) || exit 1
  if ! mkdir -p "$LOG_DIR" 2>/dev/null || [ ! -w "$LOG_DIR" ]; then
    say "cannot write to the log directory $LOG_DIR. Set LOG_DIR to a writable directory"
    exit 1
  fi
}

# start_daemon NAME ARGUMENT...: runs java_command in the background, with its output in LOG_DIR/NAME.out.
start_daemon() {
  need_log_dir
  nohup "${java_command[@]}" "$main_class" "${@:2}" >"$LOG_DIR/$1.out" 2>&1 </dev/null &
  exit 0
}

# link_file_connectors FILE: the quick start sets plugin.path to libs/connect-file-VERSION.jar. The connectors work without that jar,
# but the worker would log an error for it.
link_file_connectors() {
  local name jar
  [ -f "$1" ] && [ "$CASTELLAN_HOME" != /usr/share/castellan ] || return 0
  for jar in "${jars[@]}"; do
    [[ $jar != */connect-file-* ]] || break
  done
  grep '^plugin\.path' -- "$1" | grep -oE 'libs/connect-file-[0-9.]+jar' | while read -r name; do
    [ -e "$CASTELLAN_HOME/$name" ] || ln -sf "$jar" "$CASTELLAN_HOME/$name" 2>/dev/null
  done
}

# run_connect_worker TOOL NAME [-daemon] ARGUMENT...
run_connect_worker() {
  select_tool "$1"
  ensure_release
  kafka_command connect
  if [ "${3:-}" = -daemon ]; then link_file_connectors "${4:-}"; else link_file_connectors "${3:-}"; fi
  [ "${3:-}" != -daemon ] || start_daemon "$2" "${@:4}"
  exec "${java_command[@]}" "$main_class" "${@:3}"
}
