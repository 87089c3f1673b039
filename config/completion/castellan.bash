# shellcheck shell=bash
# Completion for bash. Source this file in ~/.bashrc. The first Tab replaces it with the script that castellan prints.
_castellan_load() {
  local script
  script=$("${1/#\~/$HOME}" completion bash 2>/dev/null) && eval "$script" && _castellan "$@"
}
complete -o default -F _castellan_load castellan
