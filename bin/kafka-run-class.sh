#!/usr/bin/env bash
# Runs a class with Apache Kafka's jars and CLASSPATH; see docs/reference/tools.md.
# shellcheck source-path=SCRIPTDIR source=../libexec/tools/launcher.sh
. "$(dirname "$(readlink -f "${BASH_SOURCE[0]}" 2>/dev/null || echo "${BASH_SOURCE[0]}")")/../libexec/tools/launcher.sh"

usage="USAGE: $0 [-daemon] [-name servicename] [-loggc] classname [opts]"
script_flags=() jvm_options=() daemon="" gc_log="" name=""
while [ $# -gt 0 ]; do
  case $1 in
    -h | --help) echo "$usage"; exit 0 ;;
    -daemon) daemon=yes; script_flags+=("$1") ;;
    -loggc) gc_log=yes; script_flags+=("$1") ;;
    -name) name=${2:-}; script_flags+=("$1" "$name"); [ $# -eq 1 ] || shift ;;
    -cp | -classpath | --class-path | --add-opens | --add-exports | --add-modules) jvm_options+=("$1" "${2:-}"); [ $# -eq 1 ] || shift ;;
    -*) jvm_options+=("$1") ;;
    *) break ;;
  esac
  shift
done
if [ $# -eq 0 ]; then
  echo "$usage"
  exit 1
fi

# Service files that name a server's main class must start Castellan, not an Apache server on Castellan's data.
case $1 in
  kafka.Kafka) script=kafka-server-start.sh ;;
  org.apache.zookeeper.server.quorum.QuorumPeerMain | org.apache.zookeeper.server.ZooKeeperServerMain) script=zookeeper-server-start.sh ;;
  kafka.tools.StorageTool) script=kafka-storage.sh script_flags=() ;;
  *) script="" ;;
esac
if [ -n "$script" ]; then
  [ ${#jvm_options[@]} -eq 0 ] || export KAFKA_OPTS="${KAFKA_OPTS:-} ${jvm_options[*]}"
  exec "$CASTELLAN_HOME/bin/$script" ${script_flags[@]+"${script_flags[@]}"} "${@:2}"
fi

select_class "$@"
shift
name=${name:-${main_class##*.}}
[ -n "$daemon" ] || drop_kafka_server_options
ensure_release
kafka_command tools "${jvm_options[*]:-}"
if [ -n "$gc_log" ] && [ -z "${KAFKA_GC_LOG_OPTS:-}" ]; then
  need_log_dir
  java_command+=("-Xlog:gc*:file=\"$LOG_DIR/$name-gc.log\":time,tags:filecount=10,filesize=100M")
fi
java_command+=(${jvm_options[@]+"${jvm_options[@]}"})
[ -z "$daemon" ] || start_daemon "$name" "$@"
protect_server
exec "${java_command[@]}" "$main_class" "$@"
