# Sourced by every script in bin/: finds Java and the build, and knows the flags that it runs with.
# Bash only, so that a second start runs as few other programs as possible.

CASTELLAN_HOME=$(cd -P "${BASH_SOURCE[0]%castellan-env.sh}.." && pwd -P)

say() { printf 'castellan: %s\n' "$*" >&2; }

# split_words TEXT: sets words. Like Apache's scripts, it splits at white space and ignores quotes. -Xlog:gc* is no file name pattern.
split_words() {
  set -f
  words=($1)
  set +f
}

. "$CASTELLAN_HOME/libexec/castellan-paths.sh"
. "$CASTELLAN_HOME/libexec/castellan-resources.sh"
. "$CASTELLAN_HOME/libexec/castellan-tool-options.sh"
. "$CASTELLAN_HOME/libexec/castellan-tool-memory.sh"

# ---- Java ------------------------------------------------------------------------------------------------------------

# decodes_utf8 [LOCALE]: whether that locale, or the current one, is installed and reads UTF-8.
decodes_utf8() {
  local letter=$'\303\251'
  [ $# -eq 0 ] || local LC_ALL=$1
  [ ${#letter} -eq 1 ]
}

# In the C locale, which also replaces one that is not installed, the JVM cannot name a file that has non-ASCII characters.
use_utf8_locale() {
  local name
  case ${LC_ALL:-${LC_CTYPE:-${LANG:-C}}} in
    C | POSIX) ;;
    *[Uu][Tt][Ff]*8*) ! decodes_utf8 || return 0 ;;
    *) return 0 ;;
  esac
  for name in C.UTF-8 en_US.UTF-8; do
    if decodes_utf8 "$name" 2>/dev/null; then
      export LC_ALL=$name
      return 0
    fi
  done
  if [[ $OSTYPE != darwin* && $CASTELLAN_HOME$JAVA == *[^[:print:]]* ]]; then
    say "$CASTELLAN_HOME or $JAVA contains non-ASCII characters, which require a UTF-8 locale. Install one and set LC_ALL, or use an ASCII path"
    exit 1
  fi
}

# Sets JAVA, java_major and java_id (which names the class archive: an archive fits one build of Java only).
find_java() {
  if [ -n "${JAVA_HOME:-}" ]; then
    JAVA=$JAVA_HOME/bin/java
  else
    JAVA=$(command -v java || true)
  fi
  if [ ! -x "$JAVA" ]; then
    say "cannot find ${JAVA:-java on the PATH}. Install Java 25 or later, and set JAVA_HOME to its directory"
    exit 1
  fi
  case $JAVA in /*) ;; *) JAVA=$PWD/$JAVA ;; esac
  use_utf8_locale
  local real line version="" runtime=""
  real=$(readlink -f "$JAVA" 2>/dev/null || echo "$JAVA")
  if [ -r "${real%/bin/java}/release" ]; then
    while IFS= read -r line; do
      case $line in
        JAVA_VERSION=*) version=${line#*=} ;;
        JAVA_RUNTIME_VERSION=*) runtime=${line#*=} ;;
      esac
    done <"${real%/bin/java}/release"
  fi
  if [ -z "$version" ]; then # a Java without that file: ask it
    version=$("$JAVA" -version 2>&1 | sed -n '1s/.*"\(.*\)".*/\1/p')
  fi
  version=${version//\"/}
  runtime=${runtime//\"/}
  java_major=${version%%[!0-9]*}
  java_id=${runtime:-$version}
  java_id=${java_id//[!0-9A-Za-z.]/_}
  if [ -z "$java_major" ] || [ "$java_major" -lt 25 ]; then
    say "$JAVA is Java ${version:-of an unknown version}, but Castellan requires 25 or later. Set JAVA_HOME to a newer JDK"
    exit 1
  fi
}

# ---- The build -------------------------------------------------------------------------------------------------------

# The JVM silently rejects an archive once the jars have another path or modification time. The .for file records both.
archive_is_current() {
  local stamp=$castellan_archive.for jar=""
  [ -e "$castellan_archive" ] && [ -r "$stamp" ] && IFS= read -r jar <"$stamp" || return 1
  [ "$jar" = "$castellan_jar" ] && [ ! "$stamp" -nt "$castellan_jar" ] && [ ! "$stamp" -ot "$castellan_jar" ]
}

# Sets castellan_jar, castellan_resolver_lib, castellan_version, castellan_archive and castellan_cache, its directory.
find_build() {
  if is_release; then
    find_release_build
  else
    load_checkout
    find_checkout_build
  fi
}

# Defines the functions that build a checkout. Releases do not ship them.
load_checkout() {
  if [ ! -f "$CASTELLAN_HOME/libexec/castellan-checkout.sh" ]; then
    say "$CASTELLAN_HOME/lib/castellan-server.jar is missing. Reinstall Castellan"
    exit 1
  fi
  . "$CASTELLAN_HOME/libexec/castellan-checkout.sh"
}

# aot_cache_suits OPTIONS: whether a JVM with these options can use an ahead-of-time cache. With an agent, remote JMX or any other
# change to the module graph it rejects the cache and then shares no classes at all, and with an option of class data sharing it does
# not start. The class data archive has neither problem. An argument file may contain any of those options.
# The JVM also rejects the cache for another layout of objects or references, which ZGC and a heap of 32 GiB have.
aot_cache_suits() {
  local word words mib=""
  split_words "$1"
  for word in ${words[@]+"${words[@]}"}; do
    [[ $word != -Xmx* ]] || parse_mib "${word#-Xmx}"
  done
  ((${mib:-0} < 32768)) || return 1
  case $1 in
    *" -javaagent"* | *" -agent"* | *" -Xrun"* | *" -Dcom.sun.management"* | *" -XX:StartFlightRecording"* | *" -XX:FlightRecorder"*) return 1 ;;
    *" --"* | *" -Xbootclasspath"* | *" -Djava.system.class.loader"*) return 1 ;;
    *" -Xshare"* | *" -XX:Shared"* | *" -XX:DumpLoadedClassList"* | *" -XX:ArchiveClassesAtExit"*) return 1 ;;
    *" -XX:+UseZGC"* | *" -XX:+UseCompactObjectHeaders"* | *" -XX:-UseCompressedOops"*) return 1 ;;
    *" @"* | *" -XX:Flags="* | *" -XX:VMOptionsFile="*) return 1 ;;
  esac
}

# select_archive SUFFIX: sets castellan_archive to the file of that kind, jsa or aot.
select_archive() {
  if is_release; then find_release_archive "$1"; else castellan_archive=${castellan_archive%.*}.$1; fi
}

# find_archive SUFFIX: selects that archive, and fails unless it can be used. Adds it to missing_archives if it is worth creating.
find_archive() {
  select_archive "$1"
  ! archive_is_current || return 0
  if can_write_archive; then
    [ -e "$castellan_archive.failed" ] || missing_archives=$1${missing_archives:+,$missing_archives}
  elif [ -e "$castellan_archive" ]; then
    say "startup is slower because this installation was moved and its class data archive is stale. Run bin/castellan version once as a user who can write to $castellan_cache"
  fi
  return 1
}

# ensure_built [OPTIONS]: like find_build, and sets archive_flags to the fastest archive that a JVM with these options can use.
# It never waits for one. The flags tell a server which to create once it is ready; see ClassArchiver.java.
ensure_built() {
  local options=" ${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-} ${_JAVA_OPTIONS:-} ${1:-}" missing_archives=""
  options=${options//[[:space:]]/ }
  find_build
  find_rejected_flags "$castellan_cache/rejected-flags-$java_id"
  archive_flags=()
  if [[ $options == *" -XX:AOT"* ]]; then # the operator's own cache, which excludes both of ours
    return
  elif aot_cache_suits "$options" && find_archive aot; then
    archive_flags=("-XX:AOTCache=$castellan_archive")
  elif [[ $rejected_flags != *" -XX:SharedArchiveFile="* ]] && find_archive jsa; then
    archive_flags=("-XX:SharedArchiveFile=$castellan_archive" $(optional -Xshare:auto))
  fi
  [ -z "$missing_archives" ] ||
    archive_flags+=("-Dcastellan.archiver.dir=$CASTELLAN_HOME/libexec" "-Dcastellan.archiver.kinds=$missing_archives")
}

# Creates both archives, and waits for them. The class data archive is for a server with an agent or JMX.
create_archives() (
  [ -z "${JAVA_HOME:-}" ] || export JAVA_HOME=${JAVA%/bin/java}
  cd "$CASTELLAN_HOME/libexec" && exec "$BASH" class-archiver.sh jsa aot
)

# ---- The flags of the server -----------------------------------------------------------------------------------------

newest_known_java=25
rejected_flags=""

# optional FLAG...: those of these flags that this Java accepts. The server runs without any of them.
optional() {
  local flag
  for flag; do
    [[ $rejected_flags == *" $flag "* ]] || printf '%s ' "$flag"
  done
}

# plain_java ARGUMENT...: Java without the operator's options from the environment.
plain_java() (
  unset JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS
  exec "$JAVA" "$@" </dev/null
)

# find_rejected_flags CACHE: sets rejected_flags. A Java newer than the known ones may have dropped any flag, so it is asked, once.
# -XX:+IgnoreUnrecognizedVMOptions would hide the operator's own typing errors too.
find_rejected_flags() {
  local flag
  [ "$java_major" -gt $newest_known_java ] || return 0
  if [ -r "$1" ] && IFS= read -r rejected_flags <"$1"; then
    return 0
  fi
  rejected_flags=""
  plain_java -version >/dev/null 2>&1 || return 0
  for flag in $(server_flags) -XX:+UseSerialGC -XX:+UseG1GC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=none.jsa -Xshare:auto; do
    [[ $flag == -D* ]] || plain_java "$flag" -version >/dev/null 2>&1 || rejected_flags+=" $flag "
  done
  { can_write_archive && mkdir -p "$castellan_cache" && printf '%s\n' "$rejected_flags" >"$1"; } 2>/dev/null || true
}

# Where the resources are unknown, the JVM is sized as for two cores and 4 GiB. docs/reference/memory.md explains the rules below.
find_resources
: "${available_cores:=2}" "${available_memory_mib:=4096}"

# Small at rest: heaps grow from little, and malloc keeps few arenas (below).
server_flags() {
  optional -Xss512k -XX:+ExitOnOutOfMemoryError
  # A large machine keeps the JVM's default, which has room for the buffers of its many compiler threads.
  ((available_cores >= 8 && available_memory_mib >= 4096)) || optional -XX:ReservedCodeCacheSize=64m
  # Less inlining and speculation halve the JIT compiler's work after a start. By default it compiles the request path into many
  # of its callers, and all of them again when a new kind of client or buffer arrives.
  optional -XX:FreqInlineSize=100 -XX:InlineSmallCode=1000 -XX:TypeProfileLevel=0
  printf '%s ' -Djava.awt.headless=true -Dfile.encoding=UTF-8 -Dio.netty.tryReflectionSetAccessible=true \
    -Dio.netty.leakDetection.level=disabled # follows one buffer in 128 to its end; the tests follow all of them
  printf '%s ' -Dio.netty.trackPinnedMemory=false # all threads would count each buffer in one place, and nobody reads it
  printf '%s ' -Dio.netty.jfr.enabled=false # registering Netty's buffer events would load Flight Recorder at every start
  printf '%s ' -Djdk.tls.server.disableExtensions=server_name # the JDK fails a handshake whose SNI has an underscore
  # The JVM's own log would tell of an archive that does not fit. Disabling it would cancel the options in these variables, which come first.
  case " ${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-}" in
    *-Xlog* | *-verbose*) optional '-Xlog:aot*=off,cds*=off' ;;
    *) optional -Xlog:disable ;;
  esac
  printf '%s ' "-Dcastellan.version=$castellan_version" # for the log, for monitors, and for whoever looks at the process table
  # What the compilers have used goes back to the system, a tenth of a broker at rest.
  optional -XX:TrimNativeHeapInterval=5000
  # Netty loads its native transport and reaches off-heap memory, and the JVM would warn of both.
  optional --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow
}

# parse_mib SIZE: sets mib to a size in the JVM's notation, such as 2g, or to nothing if it is not one.
parse_mib() {
  case $1 in
    "" | [!1-9]* | *[!0-9]*? | *[!0-9gGmMkK]) mib="" ;; # only plain numbers may reach shell arithmetic, which evaluates text
    *[gG]) mib=$((${1%?} * 1024)) ;;
    *[mM]) mib=${1%?} ;;
    *[kK]) mib=$((${1%?} / 1024)) ;;
    *) mib=$(($1 / 1048576)) ;;
  esac
}

# default_heap BASE OPTIONS: a heap that grows from little to a maximum, unless the options, or the variables that the JVM reads by
# itself, set one. BASE, in m or g, is the maximum on a medium machine.
default_heap() {
  local options=" ${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-} $2 ${_JAVA_OPTIONS:-}" size=${1%?} unit=${1: -1} factor=6 word mib=""
  options=${options//[[:space:]]/ }
  for word in $options; do
    case $word in
      -Xmx*) parse_mib "${word#-Xmx}" ;;
      -XX:MaxHeapSize=*) parse_mib "${word#*=}" ;;
    esac
  done
  # Serial makes a third of the initial heap the young generation, and enlarges it only as live data grows. A broker has little live
  # data, so with a smaller start a modest load would collect many times a second. Pages that are never used take no memory.
  if ((${mib:-256} >= 256 && available_memory_mib >= 640)); then printf '%s ' -Xms96m; else printf '%s ' -Xms24m; fi
  mib=""
  case $options in *" -Xmx"* | *" -XX:MaxHeapSize="* | *" -XX:MaxRAMPercentage="*) return ;; esac
  for word in $options; do
    case $word in
      -Xms*) parse_mib "${word#-Xms}" ;;
      -XX:InitialHeapSize=* | -XX:MinHeapSize=*) parse_mib "${word#*=}" ;;
    esac
  done
  # The JVM does not start if the maximum is below the operator's initial heap size.
  if ((available_memory_mib < 2560)) && [[ -z $mib && $options != *" -Xm"[sn]* ]]; then
    [ "$unit" = m ] || size=$((size * 1024))
    ((available_memory_mib >= 1900)) || lower size $((available_memory_mib * 2 / 5))
    printf '%s ' "-Xmx${size}m"
    [[ $options == *" -XX:MaxDirectMemorySize="* ]] || printf '%s ' "-XX:MaxDirectMemorySize=$((size / 2))m"
    return
  fi
  # One BASE for every two cores and 16 GiB, which leaves most memory to the page cache. Linux reports a little less than is installed.
  lower factor $((available_cores / 2))
  lower factor $((available_memory_mib / 15360))
  size=$((factor > 1 ? size * factor : size))
  if [ "$unit" = m ]; then
    ((${mib:-0} <= size)) || size=$mib
  elif ((${mib:-0} > size * 1024)); then
    size=$mib unit=m
  fi
  printf '%s ' "-Xmx$size$unit"
}

# gc_flags OPTIONS: the collector, unless they or those variables choose one: a JVM with two does not start. Serial is the smallest
# and pauses least on small heaps. G1 takes over from 2 GB on, where Serial's pauses grow too long, and for a server with 16 cores,
# which would all wait for Serial's one thread. Without -Xmx the JVM chooses.
gc_flags() {
  local word mib=""
  for word in ${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-} $1 ${_JAVA_OPTIONS:-}; do
    case $word in
      -XX:+Use*GC) return ;;
      -Xmx*) parse_mib "${word#-Xmx}" ;;
    esac
  done
  if [ -z "$mib" ]; then
    return
  elif ((mib >= 2048 || (mib >= 512 && available_cores >= 16))); then
    optional -XX:+UseG1GC
  else
    optional -XX:+UseSerialGC
  fi
}

# tool_flags MAX OPTIONS: those of a program that runs for a moment; the options follow, and win.
tool_flags() {
  server_flags
  gc_flags "-Xmx$1 $2"
  optional -XX:TieredStopAtLevel=1
  printf '%s ' "-Xmx$1" -Dcastellan.log.level=ERROR
}

# One arena for each core and GiB, from 2 to 32. Each retains freed memory, but threads that share one contend for its lock.
if [ -z "${MALLOC_ARENA_MAX:-}" ]; then
  MALLOC_ARENA_MAX=32
  lower MALLOC_ARENA_MAX "$available_cores"
  lower MALLOC_ARENA_MAX $((available_memory_mib / 1024))
  ((MALLOC_ARENA_MAX >= 2)) || MALLOC_ARENA_MAX=2
fi
export MALLOC_ARENA_MAX

# ---- Logging files and the class path --------------------------------------------------------------------------------

# The checksums of the logging files in config/. Units name these files and recipes edit them; until then they do not apply.
log_sample_checksums=" 2978084293 530232776 189808254 1673074554 4173740166 "
# Those of releases 0.4 and 0.5. An upgrade may keep config/, and its samples must not begin to apply.
log_sample_checksums+="49742486 2102923518 1870078942 3750174770 1738103344 "

# find_log_samples FILE...: sets log_samples to those of the files that are unedited samples, with a colon on each side of each.
find_log_samples() {
  local line lines
  log_samples=: lines=$(exec cksum "$@" 2>/dev/null)$'\n'
  while [ -n "$lines" ]; do # A here-string may need a writable /tmp.
    line=${lines%%$'\n'*} lines=${lines#*$'\n'}
    [[ $log_sample_checksums != *" ${line%% *} "* ]] || log_samples+=${line#* * }:
  done
}

# find_log_config OPTIONS DIRECTORY...: fails unless the server may find a logging file, by these JVM options, on CLASSPATH or in one of
# the directories. Sets log_config_flags, to which the caller adds the variables that such files expect. See LogConfigFinder.java.
find_log_config() {
  local dir file files=() dirs="" found="" options="$1 ${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-} ${LOG4J_CONFIGURATION_FILE:+log4j}"
  shift
  log_config_flags=()
  for dir; do
    # Anybody may put a file into a directory such as /tmp.
    [[ -n $dir && ! -k $dir ]] || continue
    [[ $dir == /* ]] || dir=$PWD/${dir#./}
    for file in "$dir"/log{back,4j}*; do
      [ -f "$file" ] || continue
      files+=("$file")
      [[ :$dirs == *":$dir:"* ]] || dirs+=$dir:
    done
  done
  if [ -n "$dirs" ]; then
    find_log_samples "${files[@]}"
    for file in "${files[@]}"; do
      [[ $log_samples == *":$file:"* ]] || found=yes
    done
    log_config_flags=("-Dcastellan.log.config.dirs=${dirs%:}" "-Dcastellan.log.config.samples=$log_samples")
  fi
  [[ -n $found${CLASSPATH:-} || $options == *log4j* || $options == *logback* ]]
}

# Sets class_path_flags. CLASSPATH comes last, so that its jars replace none of Castellan's and the class archives stay valid.
find_class_path() {
  class_path_flags=(-cp "$castellan_jar${CLASSPATH:+:$CLASSPATH}")
  # SLF4J would warn of the logging back ends that it finds there.
  [ -z "${CLASSPATH:-}" ] ||
    class_path_flags=(-Dslf4j.provider=ch.qos.logback.classic.spi.LogbackServiceProvider -Dslf4j.internal.verbosity=ERROR "${class_path_flags[@]}")
}

# show_log_errors OUT_FILE: repeats what a daemon has said about its logging file.
show_log_errors() {
  [ ! -s "$1" ] || grep -E '^(castellan: |log4j:)' "$1" >&2 || true
}

# ---- Daemons ---------------------------------------------------------------------------------------------------------

# alive PID: whether the process runs. One that has ended and waits for init to notice does not.
alive() {
  local stat=""
  [ -n "$1" ] && { kill -0 "$1" 2>/dev/null || [ -d "/proc/$1" ]; } || return 1 # another user's process cannot be signalled
  [ ! -r "/proc/$1/stat" ] || IFS= read -r stat 2>/dev/null <"/proc/$1/stat" || return 1
  case ${stat##*) } in Z*) return 1 ;; esac
}

# read_pid FILE: the first word of a pid file, or nothing.
read_pid() {
  local pid=""
  [ ! -r "$1" ] || read -r pid <"$1" || true
  printf '%s' "${pid//[!0-9]/}"
}

# server_pid FILE: the pid in a pid file, if it is a server's, ours or stock's. The file outlives a power cut and a container, and
# its number is soon another process's, or a thread's.
server_pid() {
  local pid command
  pid=$(read_pid "$1")
  alive "$pid" || return 0
  { command=$(<"/proc/$pid/cmdline") || command=$(ps -p "$pid" -o args=); } 2>/dev/null
  case $command in
    *castellan-server.jar* | *QuorumPeerMain*) ;;
    *) return 0 ;;
  esac
  if [ ! -r "/proc/$pid/status" ] || grep -q "^Tgid:[[:space:]]*$pid\$" "/proc/$pid/status"; then
    printf '%s' "$pid"
  fi
}

# absolute_path PATH: the path as seen from any directory, or nothing for an empty one.
absolute_path() {
  case $1 in "" | /*) printf '%s' "$1" ;; *) printf '%s' "$PWD/${1#./}" ;; esac
}

# mark_daemon ZOO_CFG SERVER_PROPERTIES PID_FILE: sets daemon_marks, the system properties by which castellan status and stop
# recognize a daemon of this installation. Any argument may be empty.
mark_daemon() {
  daemon_marks=("-Dcastellan.daemon.home=$CASTELLAN_HOME")
  [ -z "$1" ] || daemon_marks+=("-Dcastellan.daemon.zooCfg=$(absolute_path "$1")")
  [ -z "$2" ] || daemon_marks+=("-Dcastellan.daemon.serverProperties=$(absolute_path "$2")")
  [ -z "$3" ] || daemon_marks+=("-Dcastellan.daemon.pidFile=$(absolute_path "$3")")
}

# wait_until_ready PID READY_FILE SECONDS: 0 when the server answers, 1 when it has ended, 2 when the time is over.
wait_until_ready() {
  local turns=$(($3 * 20))
  while [ $turns -gt 0 ]; do
    if [ -e "$2" ]; then
      rm -f "$2"
      return 0
    fi
    alive "$1" || return 1
    sleep 0.05
    turns=$((turns - 1))
  done
  return 2
}

# wait_until_gone PID SECONDS
wait_until_gone() {
  local turns=$(($2 * 20))
  while alive "$1"; do
    [ $turns -gt 0 ] || return 1
    sleep 0.05
    turns=$((turns - 1))
  done
}

# ---- ZooKeeper's configuration ---------------------------------------------------------------------------------------

# Whether conf/ holds more than the files that Castellan ships.
conf_is_used() {
  local file
  for file in "$CASTELLAN_HOME"/conf/*; do
    [[ ! -e $file || $file -ef /etc/castellan/zoo.cfg || $file == */zoo_sample.cfg ]] || return 0
  done
  return 1
}

# find_zoo_cfg [CFG]: sets ZOOCFGDIR and ZOOCFG, the file's path, and reads the environment files of that directory. It is conf/
# beside bin/, as in ZooKeeper's own tree, or else where CFG lies. The sample in config/ is never taken unasked: in the place of
# ZooKeeper's script, with its zoo.cfg forgotten, this one would serve an empty tree to the clients of an ensemble.
find_zoo_cfg() {
  local file cfg=${1:-${ZOOCFG:-}} castellan_sources_zk_env=yes
  set +u # people's files say JVMFLAGS="-Xmx2g $JVMFLAGS", whether it is set or not
  . "$CASTELLAN_HOME/bin/zkEnv.sh"
  if [ -z "${ZOOCFGDIR:-}" ]; then
    ZOOCFGDIR=$CASTELLAN_HOME/conf
    case $cfg in */*) conf_is_used || ZOOCFGDIR=$(dirname "$cfg") ;; esac
  fi
  for file in "$ZOOCFGDIR/zookeeper-env.sh" "$ZOOCFGDIR/java.env"; do
    [ ! -f "$file" ] || . "$file"
  done
  set -u
  cfg=${1:-${ZOOCFG:-zoo.cfg}}
  case $cfg in
    */*) ZOOCFG=$cfg ;;
    *) ZOOCFG=$ZOOCFGDIR/$cfg ;;
  esac
}

# Ends the script unless the file is there. What the sample names relatively lies in the project.
need_zoo_cfg() {
  local sample
  if [ ! -r "$ZOOCFG" ]; then
    say "$ZOOCFG is missing or not readable. Specify a zoo.cfg on the command line, or set ZOOCFGDIR to its directory. For a new server, copy $CASTELLAN_HOME/conf/zoo_sample.cfg"
    exit 2
  fi
  for sample in "$CASTELLAN_HOME"/config/{zoo.cfg,zookeeper.properties}; do
    [ "$ZOOCFG" -ef "$sample" ] || continue
    ZOOCFG=$sample
    enter_sample_dir "$sample"
  done
  find_sample_dir "$ZOOCFG"
}

# property FILE KEY: the last value of the key, which may end in *, in a properties file. Fails if the server may read another
# value, because the file is not plain ASCII "key=value" where the key occurs.
property() {
  local LC_ALL=C line value="" key status=0
  [ -r "$1" ] || return 0
  ! IFS= read -r -d '' line <"$1" || status=1 # a zero byte: UTF-16
  while IFS= read -r line || [ -n "$line" ]; do
    line=${line%$'\r'}
    line=${line#"${line%%[![:space:]]*}"}
    key=${line%%[=:[:space:]]*}
    case $line in
      *$'\r'*) status=1 ;;
      [\#!]*) ;;
      *\\) status=1 ;;
      *$2*) [[ $key != export && $line != *[\#\"\'\\~\$%]* && $line != *[^[:print:][:blank:]]* ]] || status=1 ;;
    esac
    if [[ $key == $2 ]]; then
      value=${line#"$key"}
      value=${value#"${value%%[!=:[:space:]]*}"}
      value=${value%"${value##*[![:space:]]}"}
    fi
  done <"$1"
  printf '%s' "$value"
  return $status
}

# server_setting FILE KEY: the value as the server's own code reads it. Fails, with the server's message, if that refuses the file.
server_setting() (
  find_java
  ensure_built
  plain_java $(tool_flags 64m "") ${archive_flags[@]+"${archive_flags[@]}"} ${sample_flags[@]+"${sample_flags[@]}"} -cp "$castellan_jar" \
    io.castellan.server.main.ZooKeeperTools setting "$1" "$2"
)

# zoo_setting FILE KEY: the value that the server uses, from a zoo.cfg or its dynamic file. A plain file needs no JVM.
zoo_setting() {
  local value
  if value=$(property "$1" "$2" 2>/dev/null) && [[ -z ${sample_flags[0]:-} || $value != data/* ]]; then
    printf '%s' "$value"
  else
    server_setting "$1" "$2"
  fi
}

# zoo_pid_file DATA_DIR: where the pid file is. Earlier scripts took dataDir as it is written, and their server may still run.
zoo_pid_file() {
  local file
  file=$(property "$ZOOCFG" dataDir 2>/dev/null)/zookeeper_server.pid
  [ "$file" != /zookeeper_server.pid ] && [ -f "$file" ] || file=$1/zookeeper_server.pid
  printf '%s' "$file"
}

# ---- Tools ------------------------------------------------------------------------------------------------------------

# run_tool HEAP OPTIONS CLASS ARGUMENT...: a main class of io.castellan.server.main, in the place of this shell.
run_tool() {
  local options="$2 ${CASTELLAN_TOOL_OPTS:-}" flags
  [ -n "${java_id:-}" ] || find_java
  drop_server_options
  ensure_built "$options"
  split_words "$(tool_flags "$1" "$options")"
  flags=("${words[@]}" ${archive_flags[@]+"${archive_flags[@]}"} ${sample_flags[@]+"${sample_flags[@]}"})
  fit_tool "$1" "$options"
  split_words "$2 $fit_flags ${CASTELLAN_TOOL_OPTS:-}"
  protect_server
  exec "$JAVA" "${flags[@]}" ${words[@]+"${words[@]}"} -cp "$castellan_jar" "io.castellan.server.main.$3" "${@:4}"
}

# run_rabbit_tool HEAP OPTIONS TOOL ARGUMENT...: one of the tools for AMQP.
run_rabbit_tool() {
  run_tool "$1" "$2" RabbitTools "${@:3}"
}

# run_zookeeper_tool TOOL ARGUMENT...: one of the tools for ZooKeeper's files.
run_zookeeper_tool() {
  drop_server_options JVMFLAGS
  run_tool 256m "${ZK_CLIENT_HEAP:+-Xmx${ZK_CLIENT_HEAP}m} ${CLIENT_JVMFLAGS:-} ${JVMFLAGS:-}" ZooKeeperTools "$@"
}
