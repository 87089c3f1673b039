# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # The variables are shared with castellan-env.sh.
# Sourced by castellan-env.sh: keeps a tool within the cgroup's memory limit, which after "kubectl exec" it shares with a server.

tool_native_mib=48   # What a tool's JVM takes beside its heap and direct buffers: classes, compiled code and stacks.
tool_min_heap_mib=32 # A maximum that most commands never reach, so a lower one would only make the others fail.
reserved_mib=16      # For the kernel, for probes, and for what is allocated between two readings of watch_memory.

# Sets free_mib to the limit minus what the kernel cannot reclaim. A broker's page cache soon fills the rest, so the total says nothing.
find_free_memory() {
  local stat="" key bytes=0 keys="anon shmem sock kernel_stack pagetables slab_unreclaimable"
  IFS= read -r -d '' stat 2>/dev/null <"$memory_cgroup/memory.stat" || true
  [[ $stat != *total_rss* ]] || keys="total_rss total_shmem" # cgroup v1
  for key in $keys; do
    [[ ! $'\n'$stat =~ $'\n'$key\ ([0-9]+) ]] || bytes=$((bytes + BASH_REMATCH[1]))
  done
  free_mib=$((memory_limit_mib - bytes / 1048576))
}

# Whether the cgroup swaps at its limit, as Docker's do by default on a machine that has swap space.
can_swap() {
  local meminfo="" bytes=""
  IFS= read -r -d '' meminfo 2>/dev/null <"${CASTELLAN_PROC_ROOT:-/proc}/meminfo" || true
  [[ $meminfo =~ SwapFree:\ *[1-9] ]] || return 1
  if read -r bytes 2>/dev/null <"$memory_cgroup/memory.memsw.limit_in_bytes"; then
    ((bytes / 1048576 > memory_limit_mib))
  else
    ! read -r bytes 2>/dev/null <"$memory_cgroup/memory.swap.max" || [ "$bytes" != 0 ]
  fi
}

# fit_tool HEAP OPTIONS: sets fit_flags, which lower the default heap to what the limit has room for, unless the user's options size it.
# Sets small_heap_mib to that heap if memory is scarce.
fit_tool() {
  local options=" $2 ${_JAVA_OPTIONS:-}" free_mib=$memory_limit_mib mib room heap direct
  fit_flags="" small_heap_mib=""
  [ -n "$memory_limit_mib" ] || return 0
  [[ ! $options =~ [[:space:]]-(Xmx|XX:MaxHeapSize=) ]] || return 0
  options+=" ${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-}" # The default heap overrides a maximum in these, but no initial size.
  [[ ! $options =~ [[:space:]]-(Xm[sn]|XX:(Initial|Min)HeapSize=) ]] || return 0
  can_swap || find_free_memory
  parse_mib "$1"
  room=$((free_mib - reserved_mib - tool_native_mib))
  ((room < 2 * mib)) || return 0 # By default, direct buffers may take as much as the heap.
  heap=$((room * 2 / 3 > tool_min_heap_mib ? room * 2 / 3 : tool_min_heap_mib))
  lower heap "$mib"
  direct=$((room - heap > heap / 2 ? room - heap : heap / 2))
  fit_flags="-Xmx${heap}m"
  [[ $options == *-XX:MaxDirectMemorySize=* ]] || fit_flags+=" -XX:MaxDirectMemorySize=${direct}m"
  ((heap < mib && room < 256)) || return 0
  small_heap_mib=$heap
  # Each thread would keep a direct buffer as large as its largest response.
  fit_flags+=" -Djdk.nio.maxCachedBufferSize=$((direct * 1048576 / 4))"
  ((java_major <= newest_known_java)) || return 0
  # The optimizing compiler takes tens of megabytes. A mirror needs it to keep up with its source, above all over TLS.
  [ "${command:-}" = mirror ] || fit_flags+=" -XX:TieredStopAtLevel=1"
  # A client whose network thread has run out of memory would hang.
  fit_flags+=" -XX:+ExitOnOutOfMemoryError -XX:+DisplayVMOutputToStderr"
  # At a random address, the class data archive is rewritten and takes 50 MiB. At its own, it stays in the page cache.
  fit_flags+=" -XX:+UnlockDiagnosticVMOptions -XX:ArchiveRelocationMode=0"
  ((available_cores <= 2)) || fit_flags+=" -XX:ActiveProcessorCount=2" # Threads and buffer pools multiply with the cores.
}

say_memory_is_short() {
  say "$1, because only $free_mib MiB of the container's $memory_limit_mib MiB are free and the kernel would kill the server. Run the tool in a container of its own, or raise the memory limit"
}

# watch_memory PID: kills the tool before the container reaches its limit. The tool holds standard input open for as long as it runs.
watch_memory() {
  local seconds
  trap "" INT QUIT # The keyboard's signals are for the tool, which may go on.
  while find_free_memory && ((free_mib >= reserved_mib)); do
    if ((free_mib < 64)); then seconds=0.02; elif ((free_mib < 256)); then seconds=0.1; else seconds=0.5; fi
    read -r -t $seconds || (($? > 128)) || return 0
  done
  kill -KILL "$1" && say_memory_is_short "stopped this tool"
}

# Call it just before a tool replaces this shell. Sizes alone cannot protect a server in the same container: it may grow, and more tools
# may start. The kernel would then kill the largest process, or under Kubernetes with cgroup v2 all of them.
protect_server() {
  local free_mib init="" watcher
  [[ -n $memory_limit_mib && -d $CASTELLAN_HOME/docker ]] && ! can_swap || return 0
  find_free_memory
  ((memory_limit_mib - free_mib >= 32)) || return 0 # The tool is alone.
  if ((free_mib < 2 * reserved_mib)); then
    say_memory_is_short "cannot start this tool"
    exit 1
  fi
  { echo 1000 >/proc/self/oom_score_adj; } 2>/dev/null || true
  # The watcher ends as an orphan. If process 1 does not reap those, each run of a probe would leave a zombie.
  read -r init 2>/dev/null <"${CASTELLAN_PROC_ROOT:-/proc}/1/comm" || true
  case $init in
    tini | *init | catatonit | pause | bash | sh)
      # Every script sources this file, and before 5.1 a Bash that runs as "sh" cannot parse this command.
      eval "exec {watcher}> >(watch_memory $BASHPID >/dev/null)"
      ;;
  esac
}
