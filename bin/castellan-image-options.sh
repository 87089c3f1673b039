# shellcheck shell=bash
# Sourced by bin/castellan for --from-env: translates the JVM variables of the common Kafka and ZooKeeper images into JVM options.

# Prints the remote JMX port, if any. For a Service named jmx or kafka-jmx, Kubernetes sets these variables to a URL, which is skipped.
image_jmx_port() {
  local name
  for name in KAFKA_JMX_PORT JMX_PORT JMXPORT; do
    case ${!name:-} in
      "" | *://*) ;;
      *[!0-9]*)
        say "$name is ${!name}, but must be a port number"
        return 2
        ;;
      *)
        printf '%s' "${!name}"
        return 0
        ;;
    esac
  done
}

# Prints the maximum heap option for the variables of the ZooKeeper images, which count in megabytes.
image_zookeeper_heap() {
  local name
  for name in ZK_SERVER_HEAP ZOO_HEAP_SIZE; do
    case ${!name:-} in
      "") ;;
      *[!0-9]*)
        say "$name is ${!name}, but must be a number of megabytes, such as 1024"
        return 2
        ;;
      *)
        printf '%s' "-Xmx${!name}m"
        return 0
        ;;
    esac
  done
}

# Prints the JVM options; call it in a subshell. If an option is repeated, the JVM uses the last one, so the defaults come first.
image_jvm_options() {
  local heap port word jmx="" host=${KAFKA_JMX_HOSTNAME:-${JMXHOSTNAME:-}}
  heap=$(image_zookeeper_heap) && port=$(image_jmx_port) || return
  if [ -n "$port" ]; then
    # RMI would otherwise use a second, random port, which a container does not publish.
    jmx="-Dcom.sun.management.jmxremote.port=$port -Dcom.sun.management.jmxremote.rmi.port=$port"
    [ -z "$host" ] || jmx+=" -Djava.rmi.server.hostname=$host"
    [ -n "${KAFKA_JMX_OPTS:-}" ] ||
      jmx+=" -Dcom.sun.management.jmxremote.authenticate=${JMXAUTH:-false} -Dcom.sun.management.jmxremote.ssl=${JMXSSL:-false}"
  fi
  # The Confluent images pass EXTRA_ARGS to Apache's script, which also takes its own flags from it.
  set -f
  for word in ${EXTRA_ARGS:-}; do
    case $word in -D* | -X* | -javaagent:*) printf '%s ' "$word" ;; esac
  done
  printf '%s ' "$heap" "${KAFKA_HEAP_OPTS:-}" "${KAFKA_JVM_PERFORMANCE_OPTS:-}" "${KAFKA_GC_LOG_OPTS:-}" "$jmx" "${KAFKA_JMX_OPTS:-}" "${KAFKA_OPTS:-}"
}
