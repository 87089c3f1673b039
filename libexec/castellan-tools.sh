#!/usr/bin/env bash
# The `castellan tools` command: installs and lists the Apache releases that the client tools in bin/ run.
# shellcheck source-path=SCRIPTDIR source=tools/launcher.sh
. "$(dirname "$(readlink -f "${BASH_SOURCE[0]}" 2>/dev/null || echo "${BASH_SOURCE[0]}")")/tools/launcher.sh"

usage() {
  cat <<'TEXT'
usage: castellan tools install [--system | --dir DIR] [--settings FILE] [RELEASE]…
       castellan tools list
       castellan tools lock [--settings FILE] [RELEASE]…

zkCli.sh, kafka-topics.sh and the other client tools run Apache's jars, which they download on first use.

  install   Download the jars ahead of time, verify those already present, and replace corrupt ones (default: all releases)
  list      Show the releases, where they are installed, and which tools use them
  lock      For maintainers: regenerate the pinned versions and checksums in libexec/tools/*.lock

  --system         Install for all users, into tools/ of this Castellan installation
  --dir DIR        Install into DIR. The tools use it when CASTELLAN_TOOLS_DIR is set to DIR
  --settings FILE  Maven settings with a mirror, proxy or credentials (default: ~/.m2/settings.xml)

Environment:
  CASTELLAN_TOOLS_DIR       Where the jars are kept (default: ~/.cache/castellan/tools, or below XDG_CACHE_HOME)
  CASTELLAN_MAVEN_SETTINGS  As --settings, and also for downloads on first use
  https_proxy, no_proxy     The proxy, if the Maven settings have none
  MAVEN_OPTS                JVM options for the download, such as -Djavax.net.ssl.trustStore=FILE

Exit codes: 0 success, 1 failure, 2 invalid arguments or settings.
TEXT
}

wrong() {
  say "$1. See castellan tools --help"
  exit 2
}

# Sets lock_files and target_dir from the command line.
read_options() {
  local value
  lock_files=() target_dir=""
  while [ $# -gt 0 ]; do
    case $command:$1 in
      *:-h | *:--help) usage; exit 0 ;;
      list:*) wrong "castellan tools list takes no arguments" ;;
      install:--dir=* | *:--settings=*) set -- "${1%%=*}" "${1#*=}" "${@:2}"; continue ;;
      install:--dir | install:--system)
        [ -z "$target_dir" ] || wrong "specify only one of --dir and --system"
        if [ "$1" = --system ]; then
          target_dir=$CASTELLAN_HOME/tools
          umask 022 # every user must be able to read the jars
        else
          [ -n "${2:-}" ] || wrong "--dir requires a directory"
          target_dir=$2
          shift
        fi
        ;;
      *:--settings)
        [ -n "${2:-}" ] || wrong "--settings requires a file"
        export CASTELLAN_MAVEN_SETTINGS=$2
        shift
        ;;
      *:-*) wrong "unknown option $1" ;;
      *)
        if [[ $1 == */* || ! -f $tools_metadata/$1.lock ]]; then
          value=$(cd "$tools_metadata" && echo *.lock)
          wrong "unknown release $1. The releases are ${value//.lock/}"
        fi
        lock_files+=("$tools_metadata/$1.lock")
        ;;
    esac
    shift
  done
  [ ${#lock_files[@]} -gt 0 ] || lock_files=("$tools_metadata"/*.lock)
}

list_releases() {
  local file name kind bytes total tool row_release selectors
  for file in "${lock_files[@]}"; do
    name=${file##*/}
    name=${name%.lock}
    total=0
    while read -r kind _ bytes _; do
      [ "$kind" != jar ] || total=$((total + bytes))
    done <"$file"
    total=$(((total + 500000) / 1000000))
    if find_release "$name"; then
      echo "$name ($total MB): installed in $release_dir"
    else
      echo "$name ($total MB): not installed"
    fi
    while read -r tool row_release _ main_class selectors; do
      [[ $row_release == "$name" && $selectors != renamed ]] || continue
      [ "$tool" != kafka-run-class.sh ] || tool+=" $main_class"
      echo "  $tool${selectors:+ with ${selectors// /, }}"
    done <"$tools_metadata/tools.txt"
  done
}

command=${1:-}
case $command in
  install | list | lock) read_options "${@:2}" ;;
  -h | --help | help) usage; exit 0 ;;
  "") usage >&2; exit 2 ;;
  *) wrong "unknown command $command" ;;
esac
case $command in
  list) list_releases ;;
  lock)
    find_java
    run_installer lock "${lock_files[@]}"
    ;;
  install)
    find_download_dir
    download_dir=${target_dir:-$download_dir}
    need_download_dir
    find_java
    run_installer install "$download_dir" "${lock_files[@]}"
    ;;
esac
