#!/usr/bin/env bash
# Formats or shows the directories of a KRaft-style server.properties, with the options and exit codes of Apache Kafka's script.
# Environment: KAFKA_OPTS is not read, because its agents and ports belong to the server. JAVA_HOME selects the JDK.
set -u
# shellcheck source=/dev/null
. "$(dirname "$(readlink -f "${BASH_SOURCE[0]}" 2>/dev/null || echo "${BASH_SOURCE[0]}")")/castellan-env.sh"

find_java
ensure_built
read -r -a flags <<<"$(tool_flags 128m "" | tr '\n' ' ')"
exec "$JAVA" "${flags[@]}" -cp "${castellan_jar:?}" io.castellan.server.main.KafkaTools storage "$@"
