# shellcheck shell=bash
# shellcheck disable=SC2154 # castellan-env.sh sets the variables.
# Creates the archives of the classes that a start loads, so that it need not parse and verify them. Without one everything works,
# and starts slower. Usage, in this directory: bash class-archiver.sh [--beside HEAP_MIB] jsa|aot...
#
# With --beside, the parent is a running server with that maximum heap. This script then gives way to it, and ends when its standard
# input does. Stop scripts and monitors search the process table, so no command line here mentions Java, the jar or a server.
set -u
# shellcheck source=/dev/null
. ./castellan-env.sh

heap_mib="" work="" trainer="" watcher=""
if [ "$1" = --beside ]; then
  heap_mib=$2
  shift 2
fi

clean_up() {
  # shellcheck disable=SC2086 # Either may be empty.
  kill -KILL $trainer $watcher
  wait
  [ -z "$work" ] || rm -rf "$work" "$castellan_archive.$$"
} 2>/dev/null

# Whether the training JVM fits beside the server, whose buffers may take half as much as its heap.
has_spare_memory() {
  local key kib needed_mib=768 meminfo=${CASTELLAN_PROC_ROOT:-/proc}/meminfo
  [ -z "$memory_limit_mib" ] || ((memory_limit_mib - heap_mib * 3 / 2 >= needed_mib)) || return 1
  [ -r "$meminfo" ] || return 0
  while read -r key kib _; do
    [ "$key" != MemAvailable: ] || ((kib / 1024 >= needed_mib)) || return 1
  done <"$meminfo"
}

give_way() {
  renice -n 19 -p $$
  ionice -c 3 -p $$
  echo 1000 >/proc/$$/oom_score_adj
} >/dev/null 2>&1

# train ARGUMENT...: runs Java in the work directory, without the operator's variables, which are meant for the server.
train() {
  local status
  printf '%s\n' "$@" >"$work/arguments"
  (
    cd "$work" && exec env -i PATH="$PATH" JAVA_HOME="${JAVA_HOME:-}" LC_ALL="${LC_ALL:-${LANG:-}}" CLASSPATH="$castellan_jar" \
      HOME="$work" "$launcher" @arguments
  ) >>"$castellan_archive.log" 2>&1 </dev/null 9>&- &
  trainer=$!
  wait $trainer
  status=$? trainer=""
  # A kill says nothing about the next attempt.
  case $status in 129 | 130 | 137 | 143) exit $status ;; esac
  return $status
}

train_jsa() {
  train "${flags[@]}" -XX:ArchiveClassesAtExit=archive io.castellan.server.main.ClassArchive .
}

# An ahead-of-time cache (JEP 483) also holds linked classes. The one-step -XX:AOTCacheOutput would need the memory for two JVMs at once.
# The cache must hold no method profiles (JEP 515): with them, the JVM is slow to optimize whatever was not hot in the training,
# such as replication, and a cluster takes 30% more CPU time for several minutes after each start.
# The cache must hold no machine code: Java 25 would run it unchecked on another CPU, and an image would crash with SIGILL there.
train_aot() {
  train "${flags[@]}" -XX:AOTConfiguration=training.aotconf -XX:+UnlockDiagnosticVMOptions -XX:-AOTRecordTraining \
    -XX:AOTMode=record io.castellan.server.main.ClassArchive . &&
    train "${flags[@]}" -XX:AOTConfiguration=training.aotconf -XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching \
      -XX:AOTMode=create -XX:AOTCache=archive
}

# make_archive jsa|aot
make_archive() {
  local name="a class data archive" launcher=$JAVA real flags
  [ "$1" = jsa ] || name="an ahead-of-time cache"
  say "creating $name for Java $java_id to speed up startup (once per build)"
  work=$(mktemp -d "${TMPDIR:-/tmp}/castellan-archive.XXXXXX" 2>/dev/null || mktemp -d "$castellan_archive.XXXXXX") || return
  # The link names the process. A wrapper around Java may depend on its own name.
  real=$(readlink -f "$JAVA") && [ -r "${real%/bin/java}/release" ] && ln -s "$real" "$work/class-archiver" && launcher=./class-archiver
  # Without its performance data, jps does not list the JVM.
  read -r -d '' -a flags <<<"$(server_flags) $(optional -XX:+UseSerialGC) -Xmx256m -XX:-UsePerfData"
  : >"$castellan_archive.log"
  # The JVM does not verify an archive. If a power cut left zeros in it, every start would crash.
  if "train_$1" && [ -s "$work/archive" ] && mv "$work/archive" "$castellan_archive.$$" && sync "$castellan_archive.$$"; then
    mv -f "$castellan_archive.$$" "$castellan_archive"
    printf '%s\n' "$castellan_jar" >"$castellan_archive.for"
    touch -r "$castellan_jar" "$castellan_archive.for"
    rm -f "$castellan_archive.failed"
  else
    say "cannot create $name, so startup is slower. Check the free disk space, and see $castellan_archive.log"
    touch "$castellan_archive.failed"
  fi
  rm -rf "$work" "$castellan_archive.$$"
  work=""
}

trap clean_up EXIT
trap 'exit 143' HUP INT TERM
if [ -n "$heap_mib" ]; then
  has_spare_memory || exit 0
  give_way
  { read -r _; kill $$; } <&0 &
  watcher=$!
fi
find_java
find_build
for kind; do
  # A CPU quota is shared with the server, whatever the priority, so only the short training runs under one.
  [[ $kind == jsa || -z $heap_mib || -z $has_cpu_quota ]] || continue
  select_archive "$kind"
  if archive_is_current || ! can_write_archive || ! mkdir -p "$castellan_cache"; then
    continue
  fi
  # The lock only saves work: an archive appears by a rename.
  if command -v flock >/dev/null && exec 9>"$castellan_cache/archive.lock"; then
    flock ${heap_mib:+-n} 9 || exit 0
  fi
  ! is_release || delete_replaced_archives
  find_rejected_flags "$castellan_cache/rejected-flags-$java_id"
  archive_is_current || make_archive "$kind"
done
