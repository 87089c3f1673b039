#!/usr/bin/env bash
# Formats or shows the directories of a KRaft node, with the options and exit codes of Apache Kafka's script.
# Environment: KAFKA_OPTS is not read, because its agents and ports belong to the server. JAVA_HOME selects the JDK.
set -u
# shellcheck source=/dev/null
. "$(dirname "$(readlink -f "${BASH_SOURCE[0]}" 2>/dev/null || echo "${BASH_SOURCE[0]}")")/../libexec/castellan-env.sh"

find_java
# The sample's relative log.dirs must name the directory that kafka-server-start.sh will open.
sample=$CASTELLAN_HOME/config/server.properties
for ((i = 1; i <= $#; i++)); do
  if [ "${!i}" -ef "$sample" ]; then
    set -- "${@:1:i-1}" "$sample" "${@:i+1}"
    enter_sample_dir "$sample"
    break
  fi
done
find_sample_dir "${@#--config=}" # Only the config file among the arguments can match.
run_tool 128m "" KafkaTools storage "$@"
