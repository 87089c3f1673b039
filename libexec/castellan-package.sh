# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # The parts of bin/castellan share their variables.
# Sourced by bin/castellan in the Debian package, where a command that names no server means castellan.service.

package_root=${CASTELLAN_HOME%/usr/share/castellan} # Empty, unless the package was unpacked somewhere else.
package_conf=$package_root/etc/castellan

# Exports the service's variables. The file is systemd's EnvironmentFile, and not a shell script.
read_service_variables() {
  local line value quote file=$package_root/etc/default/castellan assignment='^([A-Z_][A-Za-z0-9_]*)[[:blank:]]*=[[:blank:]]*(.*)$'
  unset CASTELLAN_OPTS JVMFLAGS SERVER_JVMFLAGS CLASSPATH
  CASTELLAN_ARGS="--zoo-cfg $package_conf/zoo.cfg --server-properties $package_conf/server.properties"
  [ -e "$file" ] || return 0
  [ -r "$file" ] || wrong "cannot read $file. Run this command with sudo"
  # shellcheck disable=SC2162 # As for systemd, a backslash continues a line.
  while read line || [ -n "$line" ]; do
    [[ $line =~ $assignment ]] || continue
    value=${BASH_REMATCH[2]} quote=${BASH_REMATCH[2]:0:1}
    if [[ $quote == [\"\'] ]]; then
      while [[ $value != ?*"$quote" ]] && read line; do value+=$'\n'$line; done
      value=${value:1} value=${value%"$quote"}
    fi
    export "${BASH_REMATCH[1]}=$value"
  done <"$file"
}

# as_service COMMAND OPTION...: runs castellan in the place of this shell, with the service's files, directory and user.
as_service() {
  local word service=() switch_user=() home=$package_root/var/lib/castellan
  [ -x "$package_conf" ] || wrong "cannot read $package_conf. Run this command with sudo, or add --samples for the files in $CASTELLAN_HOME/config"
  read_service_variables
  # Like systemd, xargs splits at white space and obeys quotes.
  while IFS= read -r word; do service+=("$word"); done < <(xargs -r printf '%s\n' <<<"$CASTELLAN_ARGS")
  read_options ${service[@]+"${service[@]}"}
  [ -n "$named" ] || service+=(--samples)
  word="$zoo_cfg${zoo_cfg:+${server_properties:+ and }}$server_properties"
  say "using the configuration of castellan.service: ${word:-$package_root/etc/default/castellan}"
  # Root can read what the service cannot, and would leave files that it cannot write.
  if [[ $EUID -eq 0 && -z $package_root ]] && id castellan >/dev/null 2>&1; then
    switch_user=(setpriv --reuid castellan --regid castellan --init-groups)
  fi
  cd "$home" 2>/dev/null || cd / || exit 1
  umask 027
  unset XDG_STATE_HOME
  export HOME=$home STATE_DIRECTORY=$home XDG_CACHE_HOME=$package_root/var/cache
  exec ${switch_user[@]+"${switch_user[@]}"} "$CASTELLAN_HOME/bin/castellan" "$1" "${service[@]}" "${@:2}"
}

# Whether the command is for a daemon that runs apart from the service, or from a user who can only run the samples.
is_for_own_server() {
  local pid
  case $command in
    check | inspect | accept-loss) return 1 ;;
    run | start)
      # A unit whose CASTELLAN_ARGS name no files runs the samples too.
      [[ ! -x $package_conf || -n ${CASTELLAN_PID_FILE:-}${STATE_DIRECTORY:-} ]] || return 1
      say "using the samples in $CASTELLAN_HOME/config, and not the service's files in $package_conf"
      return 0
      ;;
  esac
  [ -z "${CASTELLAN_PID_FILE:-}" ] || return 0
  load daemons
  find_servers
  for pid in ${daemons[@]+"${daemons[@]}"}; do
    read_server "$pid"
    [[ $command == restart && $server_zoo_cfg$server_broker_cfg == "$package_conf"/* ]] || return 0
    has_systemd=""
  done
  [[ ! -x $package_conf && $command != restart && -z $has_systemd ]]
}

# Returns only if the command is not meant for the service.
act_on_service() {
  local has_systemd=""
  [ ! -d "$package_root/run/systemd/system" ] || has_systemd=yes
  if [ ! -d "$package_conf" ] || is_for_own_server; then
    return 0
  elif [[ -z $has_systemd || ! $command =~ ^(start|stop|restart|status)$ ]]; then
    as_service "$command" ${overrides[@]+"${overrides[@]}"} ${execute[@]+"${execute[@]}"}
  fi
  [ ${#overrides[@]} -eq 0 ] ||
    wrong "castellan.service takes its options from CASTELLAN_ARGS in $package_root/etc/default/castellan. Set ${overrides[0]} there, or add --samples"
  [[ $command != *start ]] || (as_service check) || exit
  say "running systemctl $command castellan.service"
  exec systemctl --no-pager "$command" castellan.service
}
