# shellcheck shell=bash
# Sourced by castellan-env.sh: decides where the default data, logs, pid files and class data archive go. They stay inside the
# installation if it is writable, and go to the user's own directories otherwise.

# Whether this installation is an unpacked release archive or a Debian package, and not a checkout.
is_release() {
  [ -f "$CASTELLAN_HOME/lib/castellan-server.jar" ]
}

# can_create DIRECTORY: whether this user can write to the directory, or create it. The path must be absolute.
can_create() {
  local dir=$1
  [[ $dir == /* ]] || return 1
  while [ ! -e "${dir:-/}" ]; do dir=${dir%/*}; done
  [ -d "${dir:-/}" ] && [ -w "${dir:-/}" ]
}

# installation_can_hold NAME: whether to write to that subdirectory of the installation.
installation_can_hold() {
  if is_release && [ ! -e "$CASTELLAN_HOME/$1" ]; then
    # The superuser can write anywhere, but must not add files to a Debian package or to a write-protected installation.
    [ "$CASTELLAN_HOME" != /usr/share/castellan ] || return 1
    [[ $EUID -ne 0 || $(ls -ld "$CASTELLAN_HOME") == d?w* ]] || return 1
  fi
  can_create "$CASTELLAN_HOME/$1"
}

# Prints this user's replacement for a read-only installation. A user without a writable home gets a temporary directory.
user_state_dir() {
  local dir=${XDG_STATE_HOME:-${HOME:+$HOME/.local/state}}
  if [ -n "$dir" ] && can_create "$dir/castellan"; then
    printf '%s' "$dir/castellan"
    return 0
  fi
  # Other users can write to the parent, so the directory is claimed before its name is used for anything.
  dir=${TMPDIR:-/tmp}/castellan-$EUID
  mkdir -m 700 "$dir" 2>/dev/null
  if [ -L "$dir" ] || [ ! -d "$dir" ] || [ ! -O "$dir" ]; then
    say "cannot write to $CASTELLAN_HOME, the home directory or $dir. Set XDG_STATE_HOME to a writable directory"
    return 1
  fi
  printf '%s' "$dir"
}

# Prints the directory that holds the default data/. Existing data that this user can write to is never left behind.
data_parent_dir() {
  local dir
  for dir in "$CASTELLAN_HOME"/data/*/; do
    [ ! -w "$dir" ] || break
  done
  if [ -w "$dir" ] || installation_can_hold data; then printf '%s' "$CASTELLAN_HOME"; else user_state_dir; fi
}

# Prints the JVM option for --from-env. The variables may name their own data directories, so the default need not be writable.
default_data_flag() {
  printf '%s' "-Dcastellan.default.data.dir=$(data_parent_dir 2>/dev/null || echo "$CASTELLAN_HOME")/data"
}

default_log_dir() {
  local parent=$CASTELLAN_HOME
  installation_can_hold logs || parent=$(user_state_dir) || return
  printf '%s' "$parent/logs"
}

enter_data_parent_dir() {
  local dir
  dir=$(data_parent_dir) || exit 1
  [ "$dir" = "$CASTELLAN_HOME" ] || say "$CASTELLAN_HOME is read-only, so the data is in $dir/data"
  [ -d "$dir" ] || mkdir -p "$dir" || exit 1
  cd "$dir" || exit 1
}

# enter_sample_dir FILE...: changes to the directory against which these files from config/ resolve their relative paths.
enter_sample_dir() {
  if installation_can_hold data || ! grep -qsE '^(dataDir|log\.dirs?)[ =]+[^/ =]' "$@"; then
    cd "$CASTELLAN_HOME" || exit 1
  else
    enter_data_parent_dir
  fi
}

# find_sample_dir FILE...: sets sample_flags, with which a copy of a sample finds the original's data from any working directory.
# shellcheck disable=SC2034 # For the scripts that run Java.
find_sample_dir() {
  local dir file found=""
  sample_flags=()
  # The image and the systemd unit choose a working directory that is meant to hold the data.
  [ -z "${CASTELLAN_DATA_DIR:-}${STATE_DIRECTORY:-}" ] || return 0
  for file; do # A pipe can be read only once.
    [ -f "$file" ] && grep -qsE 'data/(kafka|zookeeper)' -- "$file" && found=yes
  done
  [ -n "$found" ] || return 0
  dir=$(data_parent_dir 2>/dev/null) || return 0
  # The working directory is better than a temporary one.
  [[ $dir -ef . || $dir == "${TMPDIR:-/tmp}/castellan-$EUID" ]] || sample_flags=("-Dcastellan.sample.dir=$dir")
}

# Sets the same variables as find_build does in a checkout.
# shellcheck disable=SC2034,SC2154 # The variables are shared with castellan-env.sh.
find_release_build() {
  local checksum
  if [[ $CASTELLAN_HOME == *:* ]]; then
    say "Java cannot load classes from $CASTELLAN_HOME, because the path contains a colon. Move the installation"
    exit 1
  fi
  castellan_jar=$CASTELLAN_HOME/lib/castellan-server.jar
  castellan_resolver_lib=$CASTELLAN_HOME/lib/resolver
  read -r castellan_version <"$CASTELLAN_HOME/lib/version"
  # The JVM recognizes a changed jar by its size and modification time, but all reproducible builds have the same time.
  checksum=$(cksum <"$castellan_jar")
  castellan_checksum=${checksum%% *}
  find_release_archive jsa
}

# find_release_archive SUFFIX: sets castellan_archive, and castellan_cache, its directory.
# shellcheck disable=SC2034,SC2154 # The variables are shared with castellan-env.sh.
find_release_archive() {
  local checksum name=classes-$java_id-$castellan_checksum.$1 cache=${XDG_CACHE_HOME:-${HOME:+$HOME/.cache}}
  castellan_cache=$CASTELLAN_HOME/lib/cds
  castellan_archive=$castellan_cache/$name
  if ! archive_is_current && ! installation_can_hold lib/cds && [ -n "$cache" ]; then
    checksum=$(cksum <<<"$CASTELLAN_HOME") # An archive is valid for one path only.
    castellan_cache=$cache/castellan/cds-${checksum%% *}
    castellan_archive=$castellan_cache/$name
  fi
}

# Whether this user may write to castellan_cache.
can_write_archive() {
  [ "$castellan_cache" != "$CASTELLAN_HOME/lib/cds" ] || installation_can_hold lib/cds || return 1
  can_create "$castellan_cache"
}

# Deletes the archives of the releases that this one has replaced.
delete_replaced_archives() {
  local file
  for file in "$castellan_cache"/classes-*; do
    [[ $file == *-"$castellan_checksum".* ]] || rm -f "$file"
  done
}

# Exports SYS_PREFIX, below which an AMQP node and its tools have their etc/ and var/, if this user cannot use the system's.
find_rabbitmq_prefix() {
  local parent
  # The /etc/rabbitmq that the Debian package has created and marked is for its service only.
  if [ -z "${SYS_PREFIX:-}" ] && [[ ! -e /etc/rabbitmq || -e /etc/rabbitmq/.castellan ]] && ! can_create /var/lib/rabbitmq; then
    parent=$(data_parent_dir) || exit 1
    export SYS_PREFIX=$parent/data/rabbitmq
  fi
}
