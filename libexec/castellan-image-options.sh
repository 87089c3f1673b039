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

# Prints the options that this JVM can start with. Many images have Java 8, 11 or 17, and Confluent's have agents in /usr/share/java.
image_usable_options() {
  local word jar
  for word; do
    case $word in
      -XX:[+-]UseConcMarkSweepGC | -XX:[+-]UseParNewGC | -XX:*CMS* | -XX:*PermSize=* | -XX:[+-]AggressiveOpts | \
        -XX:[+-]UseCGroupMemoryLimitForHeap | -XX:[+-]PrintGC*Stamps | -XX:[+-]PrintGCApplication* | -XX:[+-]PrintGCCause | \
        -XX:[+-]PrintTenuringDistribution | -XX:[+-]PrintHeapAtGC | -XX:*GCLogFile* | -XX:[+-]UseParallelOldGC | \
        -XX:*BiasedLocking* | -XX:*RAMFraction=* | -XX:OldSize=* | -XX:[+-]ScavengeBeforeFullGC | -XX:[+-]UseCounterDecay | \
        -XX:G1ConcRefinement*Zone=* | -XX:G1RSet*RegionEntries=* | -XX:[+-]UseContainerCpuShares | \
        -XX:[+-]PreferContainerQuotaForCPUCount | -XX:[+-]UseHugeTLBFS | -XX:[+-]UseSHM | -Djava.security.manager=allow)
        say "$word is ignored, because Java no longer has it"
        continue
        ;;
      -javaagent:/*) # A relative path is left to the JVM, whose working directory may be another.
        jar=${word#-javaagent:} jar=${jar%%=*}
        if [[ ! -e $jar && $jar == /usr/share/java/* ]]; then
          say "the agent $jar is ignored, because only Confluent's image has it. Mount it, or use Castellan's own Prometheus endpoint"
          continue
        elif [ ! -r "$jar" ]; then
          say "cannot read the agent $jar. Mount it, or remove its -javaagent option"
          return 2
        fi
        ;;
    esac
    printf '%s ' "$word"
  done
}

# image_jvm_options OPTIONS: prints the JVM options, ending with the given ones; call it in a subshell. If an option is repeated, the JVM
# uses the last one, so the defaults come first.
image_jvm_options() {
  local heap port word extra="" jmx="" host=${KAFKA_JMX_HOSTNAME:-${JMXHOSTNAME:-}}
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
    case $word in -D* | -X* | -javaagent:*) extra+=" $word" ;; esac
  done
  # shellcheck disable=SC2086 # Each variable is a list of words.
  image_usable_options $extra $heap ${KAFKA_HEAP_OPTS:-} ${KAFKA_JVM_PERFORMANCE_OPTS:-} ${KAFKA_GC_LOG_OPTS:-} $jmx ${KAFKA_JMX_OPTS:-} \
    ${KAFKA_OPTS:-} ${1:-}
}
