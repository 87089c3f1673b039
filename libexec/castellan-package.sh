# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # The parts of bin/castellan share their variables.
# Sourced by bin/castellan in the Debian package, for a command that names no server. Those that examine a node mean castellan.service.
# Those that run or stop one mean the samples, as in the archive, and leave the service to systemctl.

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

# Returns only if the command is not meant for the service. Sets active_service if that is running.
choose_service_or_samples() {
  [ -d "$package_conf" ] || return 0
  case $command in
    check | inspect | accept-loss) as_service "$command" ${overrides[@]+"${overrides[@]}"} ${execute[@]+"${execute[@]}"} ;;
    run | start) say "using the samples in $CASTELLAN_HOME/config. For the files in $package_conf, run: systemctl start castellan" ;;
    *)
      if [ -d "$package_root/run/systemd/system" ] && systemctl --quiet is-active castellan.service 2>/dev/null; then
        active_service=yes
        say "castellan.service is running, and this command does not apply to it. For the service, run: systemctl $command castellan"
      elif [ "$command" = restart ]; then
        say "this command does not apply to castellan.service. For the service, run: systemctl restart castellan"
      fi
      ;;
  esac
}
