# shellcheck shell=bash
# Runs the shell code that users give to wurstmeister's and Bitnami's images.

# set_from_command COMMAND_VARIABLE TARGET [OTHER]...: puts the command's output in place of _{COMMAND_VARIABLE} in the broker's variables.
# Without such a placeholder it goes to KAFKA_TARGET, unless that or one of the other variables is set and makes the command needless.
set_from_command() {
  local source=$1 target=KAFKA_$2 key name output users=()
  [ -n "${!source:-}" ] || return 0
  for name in "${!KAFKA_@}"; do
    [[ ${!name} != *"_{$source}"* ]] || users+=("$name")
  done
  if [ ${#users[@]} -eq 0 ]; then
    for key in "${@:2}"; do
      for name in "KAFKA_$key" "KAFKA_CFG_$key"; do
        [ -z "${!name:-}" ] || return 0
      done
    done
  fi
  if ! output=$(bash -c "${!source}") || [ -z "$output" ]; then
    echo "castellan: $source failed or printed nothing. Correct it, or remove it and set $target" >&2
    exit 2
  fi
  [ ${#users[@]} -gt 0 ] || export "$target=$output"
  for name in "${users[@]}"; do
    export "$name=${!name//"_{$source}"/"$output"}"
  done
  unset "$source"
}

run_value_commands() {
  set_from_command HOSTNAME_COMMAND ADVERTISED_HOST_NAME ADVERTISED_LISTENERS
  set_from_command PORT_COMMAND ADVERTISED_PORT ADVERTISED_LISTENERS
  set_from_command RACK_COMMAND BROKER_RACK
  set_from_command KAFKA_NODE_ID_COMMAND NODE_ID BROKER_ID
  set_from_command KAFKA_BROKER_ID_COMMAND BROKER_ID NODE_ID
  set_from_command BROKER_ID_COMMAND BROKER_ID NODE_ID
  set_from_command KAFKA_CONTROLLER_QUORUM_VOTERS_COMMAND CONTROLLER_QUORUM_VOTERS
}

# Runs Bitnami's init scripts before the first start. The marker has Bitnami's path, so that its volumes count as initialized.
run_init_scripts() {
  local script init_scripts=(/docker-entrypoint-initdb.d/*.sh) init_marker=/bitnami/kafka/.user_scripts_initialized
  [[ -e ${init_scripts[0]} && ! -e $init_marker ]] || return 0
  for script in "${init_scripts[@]}"; do
    echo "castellan: running $script"
    if [ ! -x "$script" ]; then
      # shellcheck source=/dev/null
      . "$script"
    elif ! "$script"; then
      echo "castellan: $script failed, so the server does not start. Correct it or do not mount it" >&2
      exit 1
    fi
  done
  { mkdir -p "${init_marker%/*}" && touch $init_marker; } || echo "castellan: the init scripts will run again at the next start" >&2
}
