# shellcheck shell=bash
# Sourced by castellan-env.sh and by the image's entry point: finds the cores and the memory that this process may use.
# It starts no other program. Tests point CASTELLAN_PROC_ROOT and CASTELLAN_CGROUP_ROOT at simulated machines.

# lower VARIABLE NUMBER: sets the variable to the number, unless it already holds a lower one.
lower() {
  [ -n "${!1}" ] && [ "${!1}" -le "$2" ] || printf -v "$1" '%s' "$2"
}

# Whether the text is a limit. "No limit" is "max" in cgroup v2, and -1 or a number of 19 digits in v1.
is_limit() {
  [[ $1 =~ ^[1-9][0-9]{0,14}$ ]]
}

# apply_cgroup_limits DIRECTORY: lowers memory_limit_mib and available_cores to the limits of one cgroup, of either version.
apply_cgroup_limits() {
  local file bytes quota="" period=""
  for file in "$1/memory.max" "$1/memory.limit_in_bytes"; do
    if [ -r "$file" ] && read -r bytes <"$file" && is_limit "$bytes"; then
      lower memory_limit_mib $((bytes / 1048576))
      ((memory_limit_mib < bytes / 1048576)) || memory_cgroup=$1
    fi
  done
  if [ -r "$1/cpu.max" ]; then
    read -r quota period <"$1/cpu.max" || true
  elif [ -r "$1/cpu.cfs_quota_us" ] && [ -r "$1/cpu.cfs_period_us" ]; then
    read -r quota <"$1/cpu.cfs_quota_us" && read -r period <"$1/cpu.cfs_period_us" || quota=""
  fi
  if is_limit "$quota" && is_limit "$period"; then
    lower available_cores $(((quota + period - 1) / period)) # rounded up, as the JVM does
    has_cpu_quota=yes
  fi
}

# apply_cgroups FILE: applies every cgroup from those in /proc/self/cgroup up to the root. Inside a container the cgroup is usually
# mounted as the root, so the directories below it may not exist.
apply_cgroups() {
  local mount=${CASTELLAN_CGROUP_ROOT:-/sys/fs/cgroup} controllers path root
  while IFS=: read -r _ controllers path; do
    case ,$controllers, in
      ,,) root=$mount ;;
      *,memory,*) root=$mount/memory ;;
      *,cpu,*) root=$mount/cpu ;;
      *) continue ;;
    esac
    while :; do
      apply_cgroup_limits "$root$path"
      [[ $path == */* ]] || break
      path=${path%/*}
    done
  done <"$1"
}

# apply_cpu_affinity FILE: counts the cores in /proc/self/status, which reflects cpusets and taskset.
apply_cpu_affinity() {
  local key list range count=0
  while read -r key list; do
    [[ $key == Cpus_allowed_list: && $list != *[!0-9,-]* ]] || continue
    for range in ${list//,/ }; do
      count=$((count + ${range#*-} - ${range%-*} + 1))
    done
    break
  done <"$1"
  [ "$count" -eq 0 ] || lower available_cores "$count"
}

# Sets these variables. Each is empty if it is unknown, as on systems other than Linux.
#   available_cores       the lower of the CPU affinity and the cgroups' CPU quota
#   has_cpu_quota         yes if a cgroup has a CPU quota
#   memory_limit_mib      the lowest memory limit of the cgroups
#   memory_cgroup         the directory of the cgroup that has this limit
#   available_memory_mib  the lower of that limit and the machine's memory
# shellcheck disable=SC2034 # The scripts that source this one read the variables.
find_resources() {
  local proc=${CASTELLAN_PROC_ROOT:-/proc} kib
  available_cores="" has_cpu_quota="" memory_limit_mib="" memory_cgroup=""
  [ ! -r "$proc/self/status" ] || apply_cpu_affinity "$proc/self/status"
  [ ! -r "$proc/self/cgroup" ] || apply_cgroups "$proc/self/cgroup"
  available_memory_mib=$memory_limit_mib
  if [ -r "$proc/meminfo" ] && read -r _ kib _ <"$proc/meminfo" && is_limit "$kib"; then # the first line is MemTotal
    lower available_memory_mib $((kib / 1024))
  fi
}
