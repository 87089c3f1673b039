# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # The variables are shared with castellan-env.sh.
# Sourced by castellan-env.sh: keeps a server's JVM options from tools. Both read the same variables, which in a container or a profile
# are set for every process. A tool would fail on the server's ports, overwrite its logs, or take its memory a second time.

# The variables that the JVM reads by itself.
jvm_variables="JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS"

# classify_option OPTION: sets option_kind, which is empty for an option that JVMs can share.
classify_option() {
  case $1 in
    -Xmx* | -XX:MaxHeapSize=* | -XX:MaxRAM* | -XX:MaxDirectMemorySize=*) option_kind=limit ;;
    -Xm[sn]* | -XX:InitialHeapSize=* | -XX:MinHeapSize=* | -XX:InitialRAM* | -XX:*NewSize=* | -XX:+AlwaysPreTouch) option_kind=reservation ;;
    -javaagent:* | -agentlib:* | -agentpath:* | -Xrun* | -XX:StartFlightRecording* | -Xlog:* | -Xloggc:* | -verbose:gc | -XX:+PrintGC* | \
      -Dcom.sun.management.*.port=* | -Dcom.sun.management.config.file=*) option_kind=monitor ;;
    -Dcastellan.log.file=* | -Dlog4j*.configuration* | -Dlogback.configurationFile=*) option_kind=log ;;
    *) option_kind="" ;;
  esac
  # In the JVM's own variables, a word with one quote is only a part of an option.
  [[ $1 != *[\"\']* || $1 == *[\"\']*[\"\']* ]] || option_kind=""
}

# Prints the options of this installation's running servers, and on a second line those that came from their variables.
running_server_options() (
  commands="" given=""
  # shellcheck source=/dev/null
  . "$CASTELLAN_HOME/libexec/castellan-daemons.sh"
  for pid in $(candidate_pids); do
    read_server "$pid"
    line=" ${server_words[*]:-} "
    [[ -n $server_sides || $line == *".Castellan run "* || $line =~ /castellan-server.jar\ (run|rabbitmq-server) ]] || continue
    commands+=$line
    while IFS= read -r -d '' entry; do
      case ${entry%%=*} in *_OPTS | *_OPTIONS | *JVMFLAGS) given+=" ${entry#*=} " ;; esac
    done 2>/dev/null <"/proc/$pid/environ" || given+=$line
  done
  printf '%s\n%s' "${commands//$'\n'/ }" "${given//[$'\n\t']/ }"
)

# is_server_option OPTION: whether a running server has it. The process table is read at most once, and only if a variable has such options.
is_server_option() {
  [ -n "${running_options:-}" ] || running_options="$(running_server_options) "
  [[ $running_options == *" $1 "* ]]
}

# drop_server_options VARIABLE...: removes what a running server has from these variables, and from the JVM's own.
drop_server_options() {
  local variable word words option_kind rest heap keeps_heap
  for variable in "$@" $jvm_variables; do
    [ -n "${!variable:-}" ] || continue
    split_words "${!variable}"
    # The heap's options go together or not at all, because an initial size may exceed the default limit.
    heap=() keeps_heap="" rest=()
    for word in ${words[@]+"${words[@]}"}; do
      classify_option "$word"
      [[ $option_kind == limit || $option_kind == reservation ]] || continue
      heap+=("$word")
      is_server_option "$word" || keeps_heap=yes
    done
    # A single size may equal the server's default by chance.
    [[ ${#heap[@]} -ne 1 || $running_options == *$'\n'*" ${heap[0]} "* ]] || keeps_heap=yes
    for word in ${words[@]+"${words[@]}"}; do
      classify_option "$word"
      case $option_kind in
        limit | reservation) [ -n "$keeps_heap" ] || continue ;;
        ?*) ! is_server_option "$word" || continue ;;
      esac
      rest+=("$word")
    done
    if [ ${#rest[@]} -eq 0 ]; then
      unset "$variable"
    elif [ ${#rest[@]} -lt ${#words[@]} ]; then
      printf -v "$variable" %s "${rest[*]}"
    fi
  done
}

# The same for the variables of Kafka's scripts. For a Service named jmx, Kubernetes sets JMX_PORT to a URL.
drop_kafka_server_options() {
  drop_server_options KAFKA_HEAP_OPTS KAFKA_OPTS KAFKA_JVM_PERFORMANCE_OPTS KAFKA_GC_LOG_OPTS KAFKA_JMX_OPTS KAFKA_LOG4J_OPTS
  if [ -n "${JMX_PORT:-}" ] && { [[ $JMX_PORT == *://* ]] || is_server_option "-Dcom.sun.management.jmxremote.port=$JMX_PORT"; }; then
    unset JMX_PORT KAFKA_JMX_OPTS
  fi
}

# find_client_options COMMAND: sets client_options. CASTELLAN_OPTS is the server's variable, also while the server is stopped.
find_client_options() {
  local word words option_kind metrics_agent='^-javaagent:.*((prometheus|jolokia)[^/]*\.jar|[=,]port=|\.jar=([^:]*:)?[0-9]+:)'
  client_options=""
  drop_server_options CASTELLAN_OPTS
  case $1 in
    mirror | backup | restore | import-rabbitmq) # These run for long, so they may have a metrics agent and a JMX port of their own.
      client_options=${CASTELLAN_OPTS:-}
      return
      ;;
  esac
  split_words "${CASTELLAN_OPTS:-}"
  for word in ${words[@]+"${words[@]}"}; do
    classify_option "$word"
    case $word in
      # A metrics agent would hold the port that a starting server needs.
      -javaagent:* | -agentlib:* | -agentpath:* | -Xrun*) [[ ! $word =~ $metrics_agent ]] || continue ;;
      *) [[ $option_kind != reservation && $option_kind != monitor && $word != -Dcom.sun.management.* ]] || continue ;;
    esac
    client_options+=" $word"
  done
}

# find_check_command WORD...: sets check_command to a small JVM that has only the system properties of this Java command of a server.
find_check_command() {
  local word words
  drop_server_options
  fit_tool 256m "${CASTELLAN_TOOL_OPTS:-}"
  split_words "$(tool_flags 256m "") $fit_flags"
  check_command=("$JAVA" "${words[@]}" ${archive_flags[@]+"${archive_flags[@]}"})
  for word; do
    [[ $word != -D* || $word == -Dcom.sun.management.* ]] || check_command+=("$word")
  done
}

# check_jvm_options OPTIONS: exits if a JVM cannot start with them. It tries none that would disturb a running server.
check_jvm_options() {
  local word words option_kind jar errors tried=()
  split_words "$1"
  for word in ${words[@]+"${words[@]}"}; do
    jar=${word#-javaagent:} jar=${jar%%=*}
    if [[ $word == -javaagent:/* && ! -r $jar ]]; then
      say "cannot read the agent $jar. Correct its -javaagent option"
      exit 2
    fi
    classify_option "$word"
    case $word in
      -D* | @* | -XX:VMOptionsFile=* | -XX:+AlwaysPreTouch | -XX:AOT* | -XX:ArchiveClassesAtExit=*) ;;
      -XX:+PrintGC*) tried+=("$word") ;;
      *) [ "$option_kind" = monitor ] || tried+=("$word") ;;
    esac
  done
  [ ${#tried[@]} -eq 0 ] || errors=$(plain_java "${tried[@]}" -version 2>&1) || {
    say "Java does not start with the server's JVM options: ${errors//$'\n'/ }"
    exit 2
  }
}
