#!/usr/bin/env bash
# ZooKeeper's command-line client, with the arguments and variables of Kafka's script. Runs Apache's tool; see docs/reference/tools.md.
# shellcheck source-path=SCRIPTDIR source=../libexec/tools/launcher.sh
. "$(dirname "$(readlink -f "${BASH_SOURCE[0]}" 2>/dev/null || echo "${BASH_SOURCE[0]}")")/../libexec/tools/launcher.sh"

usage="USAGE: $0 zookeeper_host:port[/path] [-zk-tls-config-file file] [args...]"
case ${1:-} in
  "") echo "$usage"; exit 1 ;;
  -h | --help) echo "$usage"; exit 0 ;;
esac
select_tool zookeeper-shell.sh "$@"
drop_kafka_server_options
ensure_release
# Kafka's download has no JLine, so scripts that pipe commands into this shell expect no prompts in its output.
if [ ! -t 0 ] || [ ! -t 1 ]; then
  for index in "${!jars[@]}"; do
    [[ ${jars[index]##*/} != jline-* ]] || unset "jars[index]"
  done
fi
kafka_command
protect_server
exec "${java_command[@]}" "$main_class" -server "$@"
