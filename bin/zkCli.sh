#!/usr/bin/env bash
# ZooKeeper's command-line client. Runs Apache's tool; see docs/reference/tools.md.
# shellcheck source-path=SCRIPTDIR source=../libexec/tools/launcher.sh
. "$(dirname "$(readlink -f "${BASH_SOURCE[0]}" 2>/dev/null || echo "${BASH_SOURCE[0]}")")/../libexec/tools/launcher.sh"

find_zoo_cfg ""
select_tool zkCli.sh
drop_server_options JVMFLAGS
ensure_release
start_command
logback=$ZOOCFGDIR/logback.xml
[ -f "$logback" ] || logback=$tools_metadata/logging/zookeeper-logback.xml
java_command+=("-Dlogback.configurationFile=$logback" "-Dzookeeper.log.dir=${ZOO_LOG_DIR:-$CASTELLAN_HOME/logs}"
  "-Dzookeeper.log.file=zookeeper-${USER:-}-cli-$HOSTNAME.log")
# ZOO_LOG4J_PROP is LEVEL,APPENDER. The default configuration has only a console appender, so only the level applies.
[ -z "${ZOO_LOG4J_PROP:-}" ] || java_command+=("-Dzookeeper.console.threshold=${ZOO_LOG4J_PROP%%,*}")
[ -z "${ZK_CLIENT_HEAP:-}" ] || heap=${ZK_CLIENT_HEAP}m
user_options="${CLIENT_JVMFLAGS:-} ${JVMFLAGS:-} ${CASTELLAN_TOOL_OPTS:-}"
fit_tool "$heap" "${ZK_CLIENT_HEAP:+-Xmx$heap} $user_options"
add_class_path "${jars[@]}"
add_options "-Xmx$heap $fit_flags $user_options"
protect_server
exec "${java_command[@]}" "$main_class" "$@"
