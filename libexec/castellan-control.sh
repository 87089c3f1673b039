# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # The parts of bin/castellan share their variables.
# Sourced by bin/castellan: the commands start, stop and status.

find_pid_file() {
  pid_file=$(absolute_path "${CASTELLAN_PID_FILE:-}")
  [ -n "$pid_file" ] || pid_file=$(data_parent_dir)/data/$pid_name.pid || exit 1
}

start() {
  local pid name=$pid_name ready progress log log_dir out status timeout=${CASTELLAN_START_TIMEOUT:-60}
  local restart_marks=()
  exit_if_running
  [ -r "/proc/$$/environ" ] || restart_marks=("-Dcastellan.daemon.directory=$PWD" "-Dcastellan.daemon.variables=$(variable_names)")
  log_dir=$(absolute_path "${LOG_DIR:-}")
  [ -n "$log_dir" ] || log_dir=$(default_log_dir) || exit 1
  prepare
  mkdir -p "${pid_file%/*}/" "$log_dir" || exit 1
  # Concurrent starts take turns until their daemon is in the process table, so that they choose different pid files.
  [ ! -r "${pid_file%/*}/" ] || { exec 7<"${pid_file%/*}/" && flock -w 30 7 2>/dev/null; }
  exit_if_running # once more: another start may have been quicker while this one built
  if [ -z "${CASTELLAN_PID_FILE:-}" ] && [[ -n $(server_pid "$pid_file") || -e $log_dir/$(second_daemon_name).out ]]; then
    name=$(second_daemon_name)
    pid_file=${pid_file%/*}/$name.pid
  fi
  ready=$pid_file.ready log=$log_dir/$name.log out=$log_dir/$name.out
  progress=$pid_file.progress
  rm -f "$ready"
  : >"$progress" || exit 1
  mark_daemon "$zoo_cfg" "$server_properties" "$pid_file"
  [ ${#overrides[@]} -eq 0 ] || daemon_marks+=("-Dcastellan.daemon.overrides=$(overrides_checksum)")
  daemon_marks+=(${restart_marks[@]+"${restart_marks[@]}"})
  nohup "${java_command[@]}" "${daemon_marks[@]}" -Dcastellan.log.file="$log" -Dcastellan.readyFile="$ready" \
    -Dcastellan.progressFile="$progress" "$sides" "${main[@]}" run "${arguments[@]}" >"$out" 2>&1 </dev/null 7<&- &
  pid=$!
  echo $pid >"$pid_file" || { say "cannot write the pid file $pid_file. Check its permissions, or set CASTELLAN_PID_FILE"; kill $pid; exit 1; }
  given_names >"$pid_file.names"
  wait_until_ready $pid "$ready" 1
  status=$?
  exec 7<&-
  if [ $status -eq 2 ]; then
    await_start $pid "$ready" "$progress" $((timeout - 1))
    status=$?
  fi
  report_start
}

# Says how the start has ended, from the variables of start and from what the server has written to its progress file.
report_start() {
  local line catching_up="" redirected="" quorum="the controller quorum"
  while IFS= read -r line; do
    case $line in
      "catching up") catching_up=yes ;;
      "warning: "*) say "$line" ;;
      "configured by "*) redirected=yes log="the log that ${line#configured by } configures" ;;
    esac
  done <"$progress"
  rm -f "$progress"
  [ "$status" -eq 1 ] || show_log_errors "$out"
  case $status in
    0)
      say "started, pid $pid"
      [ -z "$catching_up" ] || say "its broker is catching up with its leaders. Before you stop another node, wait for \"The broker is in sync\" in $log"
      if [ -n "$redirected" ]; then
        say "see $log. Its console is $out"
      elif [ "$log" != "$CASTELLAN_HOME/logs/$pid_name.log" ]; then
        say "the log is $log"
      fi
      ;;
    2) say "still starting after $timeout s, pid $pid. See $log" ;;
    3)
      [ -z "$zoo_cfg" ] || quorum="a ZooKeeper quorum"
      [ -z "$from_env" ] || quorum="a quorum"
      say "started, pid $pid, but it is waiting for $quorum. It continues once a majority of the voters are running and can reach each other. See $log"
      ;;
    *)
      wait "$pid"
      status=$?
      [ "$(read_pid "$pid_file")" != "$pid" ] || rm -f "$pid_file"{,.names}
      tail -n 5 "$out" >&2
      [ -s "$out" ] || tail -n 1 "$log" 2>/dev/null | grep 'failed to start' >&2
      say "failed to start. See $log and $out"
      [ "$status" -eq 2 ] && exit 2
      exit 1
      ;;
  esac
}

stop() {
  local file
  select_daemons
  if [ ${#selected[@]} -gt 1 ] && [ -z "$all" ]; then
    refuse "several daemons are running. Stop one with castellan stop and its options, or with kill PID. Stop all with castellan stop --all" "${selected[@]}"
  elif [ ${#selected[@]} -eq 0 ] && [ ${#overlapping[@]} -gt 0 ]; then
    refuse "no daemon has exactly these files. Run castellan $command with all the options of the one that you mean" "${overlapping[@]}"
  fi
  if [ ${#selected[@]} -gt 0 ]; then stop_daemons "${selected[@]}"; else exit_if_other_installation 1; fi
  stale_pid_files | while IFS= read -r file; do rm -f "$file"{,.names}; done
  if [ ${#selected[@]} -eq 0 ]; then
    if [ -n "$active_service" ]; then say "nothing was stopped"; else say "not running"; fi
    [ "$command" = restart ] || report_other_servers
  else
    say "stopped"
  fi
}

status() {
  local stale
  select_daemons
  if [ -z "$named" ] && [ ${#daemons[@]} -gt 0 ]; then
    selected=("${daemons[@]}")
  elif [ ${#selected[@]} -eq 0 ]; then
    selected=(${overlapping[@]+"${overlapping[@]}"})
  fi
  if [ ${#selected[@]} -gt 0 ]; then
    echo "castellan is running, pid ${selected[*]}"
    [ "${selected[*]}" = "${matching[0]:-}" ] || list_daemons "${selected[@]}"
    exit 0
  elif [ -e "$pid_file" ] && [ ! -r "$pid_file" ]; then
    echo "castellan: status unknown: cannot read the pid file $pid_file. Check its permissions"
    exit 4
  fi
  exit_if_other_installation 4
  stale=$(stale_pid_files)
  echo "castellan is not running${active_service:+ as a daemon, only as castellan.service}${stale:+, but the pid file ${stale%%$'\n'*} exists}"
  report_other_servers
  [ -z "$stale" ] || exit 1
  exit 3
}
