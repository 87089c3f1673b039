# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # The parts of bin/castellan share their variables.
# Sourced by bin/castellan: compiles the benchmark from the tests and runs it. Apache's jars come from Maven's repository.

bench() {
  case ${1:-} in -h | --help) exit_with_help bench ;; esac
  ! is_release || wrong "bench needs the sources. Run it in a checkout"
  build
  find_java
  find_build
  create_archives
  cd "$CASTELLAN_HOME" || exit 1
  say "compiling the benchmark"
  mvn -q -B -DskipTests -pl compat-tests/bench -am test-compile >&2 || exit 1
  local tests=compat-tests/target bench=compat-tests/bench/target
  [ -z "${CASTELLAN_BENCH_JAVA_HOME:-}" ] || export JAVA_HOME=$CASTELLAN_BENCH_JAVA_HOME # for this script, which starts Castellan
  exec "$JAVA" -Xmx512m --enable-native-access=ALL-UNNAMED "-Dcastellan.bench.gib=${CASTELLAN_BENCH_GIB:-1}" \
    ${TMPDIR:+"-Djava.io.tmpdir=$TMPDIR"} \
    ${CASTELLAN_BENCH_SCALE_PERCENT:+"-Dcastellan.bench.scale.percent=$CASTELLAN_BENCH_SCALE_PERCENT"} \
    ${CASTELLAN_BENCH_PARTITIONS:+"-Dcastellan.bench.partitions=$CASTELLAN_BENCH_PARTITIONS"} \
    ${CASTELLAN_BENCH_MQTT_SECONDS:+"-Dcastellan.bench.mqtt.seconds=$CASTELLAN_BENCH_MQTT_SECONDS"} \
    ${CASTELLAN_BENCH_COMMITS:+"-Dcastellan.bench.commits=$CASTELLAN_BENCH_COMMITS"} -Dcastellan.classpath.file="$tests/castellan.classpath" \
    -cp "$bench/test-classes:$tests/test-classes:$(cat "$bench/bench.classpath")" io.castellan.compat.bench.BenchmarkMain "$@"
}
