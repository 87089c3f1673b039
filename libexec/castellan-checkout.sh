# shellcheck shell=bash
# Sourced by castellan-env.sh in a checkout: builds the server with Maven, and notices when the sources differ from the build.
#
# Any run of Maven may rewrite its jars, and a server keeps its own open. So each build is copied to a directory of its own in
# server/target/dist, with the checksum of its sources. The file "current" names the latest, and has the time at which it began.

castellan_target=$CASTELLAN_HOME/server/target
castellan_dist=$castellan_target/dist

# find_sources EXPRESSION...: runs find on the server's sources and their directories. Hidden files are an editor's or the system's.
find_sources() (
  cd "$CASTELLAN_HOME" && exec find pom.xml {*-protocol,server,server/modules,server/modules/*}/{pom.xml,src/main} ! -name '.*' "$@" 2>/dev/null
)

source_checksum() {
  find_sources -type f -exec cksum {} + | LC_ALL=C sort | cksum
}

# sources_touched_since FILE: a deletion counts too, because it changes its directory.
sources_touched_since() {
  [ -n "$(find_sources -cnewer "$1" -print -quit)" ]
}

# Sets castellan_cache to the directory of the latest build, and fails if there is none.
find_dist() {
  local name=""
  [ -r "$castellan_dist/current" ] && read -r name <"$castellan_dist/current" || return 1
  castellan_cache=$castellan_dist/$name
  [ -f "$castellan_cache/castellan-server.jar" ]
}

# Whether the sources differ from those of the build in castellan_cache. Every command asks, so they are read only if they were touched.
sources_differ() {
  sources_touched_since "$castellan_dist/current" && [ "$(source_checksum)" != "$(cat "$castellan_cache/sources" 2>/dev/null)" ]
}

# Whether Maven has packaged the server since the sources were last touched, as in "mvn verify".
is_packaged() {
  local jar=$castellan_target/castellan-server.jar
  [ -f "$jar" ] && [ -d "$castellan_target/lib" ] && ! sources_touched_since "$jar"
}

# One line for each module, and one for every 25 files that Maven fetches.
show_progress() {
  local line fetched=0
  while IFS= read -r line; do
    case $line in
      *'Building Castellan'*) say "${line#*] }" ;;
      *Downloaded*)
        fetched=$((fetched + 1))
        [ $((fetched % 25)) -ne 0 ] || say "downloaded $fetched files"
        ;;
    esac
  done
}

run_maven() {
  local mvn log=$castellan_target/build.log
  mvn=$(command -v mvn || true)
  if [ -z "$mvn" ]; then
    say "cannot build: mvn is not on the PATH. Install Maven 3.10 or later"
    return 1
  fi
  say "building Castellan. This takes about a minute, or longer if Maven must download dependencies. Log: $log"
  if ! (
    set -o pipefail
    cd "$CASTELLAN_HOME" && "$mvn" -B -DskipDist -Dmaven.test.skip=true -Dstyle.color=never -pl server -am package 2>&1 </dev/null | tee "$log" | show_progress
  ); then
    grep -m 15 ERROR "$log" >&2
    say "the build failed. Fix the errors in $log and run the command again"
    return 1
  fi
}

# copy_build DIRECTORY
copy_build() {
  mkdir -p "$1/lib" && cp "$castellan_target"/lib/*.jar "$1/lib/" || return 1
  [ ! -d "$castellan_target/resolver-lib" ] || cp -R "$castellan_target/resolver-lib" "$1/lib/resolver" || return 1
  [ ! -f "$castellan_target/castellan-agent.jar" ] || cp "$castellan_target/castellan-agent.jar" "$1/" || return 1
  cp "$castellan_target/castellan-server.jar" "$1/" || return 1
  write_version "$1"
}

# write_version DIRECTORY
write_version() {
  local version commit=""
  version=$(sed -n '/<artifactId>castellan</,/<version>/s/.*<version>\(.*\)<.*/\1/p' "$CASTELLAN_HOME/pom.xml")
  [ ! -e "$CASTELLAN_HOME/.git" ] || commit=$(git -C "$CASTELLAN_HOME" describe --always --dirty --exclude '*' 2>/dev/null || true)
  printf '%s\n' "$version${commit:+-$commit}" >"$1/version"
}

# delete_builds_except DIRECTORY DIRECTORY
delete_builds_except() {
  local old
  for old in "$castellan_dist"/*/; do
    old=${old%/}
    case $old in
      "$1" | "$2") ;;
      *) grep -qs "/${old##*/}/" /proc/[0-9]*/cmdline || rm -rf "$old" ;; # a server may still run from it
    esac
  done
}

# Makes a build unless the latest has these sources. The one before stays. The caller holds the lock.
build_if_due() {
  local previous="" build checksum
  if find_dist; then
    if [ ! -e "$castellan_cache/adopted" ] && ! sources_differ; then
      write_version "$castellan_cache" # The sources may have been committed since.
      return
    fi
    previous=$castellan_cache
  fi
  # The time and the checksum are taken first, so that an edit during the build counts as a change.
  build=$castellan_dist/$(date -u +%Y%m%dT%H%M%S)-$$
  mkdir -p "$castellan_dist" && printf '%s\n' "${build##*/}" >"$castellan_dist/next" || return 1
  checksum=$(source_checksum)
  # Such an edit is older than Maven's jar. So only the first build relies on the jar's time, and the next one replaces it.
  if [ -n "$previous" ] || ! is_packaged; then
    run_maven || return 1
  else
    mkdir "$build" && : >"$build/adopted" || return 1
  fi
  copy_build "$build" && printf '%s\n' "$checksum" >"$build/sources" && mv "$castellan_dist/next" "$castellan_dist/current" || return 1
  delete_builds_except "$build" "$previous"
}

build_if_missing() {
  find_dist || build_if_due
}

# Runs its arguments while no other script does so; the lock ends with the process that holds it.
with_build_lock() {
  local dir=$castellan_target
  mkdir -p "$dir"
  if command -v flock >/dev/null; then
    (
      flock -n 9 || {
        say "waiting for another process to finish building"
        flock 9
      }
      "$@" 9>&-
    ) 9>"$dir/build.lock"
    return
  fi
  local holder status
  until mkdir "$dir/build.lock.d" 2>/dev/null; do
    holder=$(cat "$dir/build.lock.d/pid" 2>/dev/null || true)
    if [ -n "$holder" ] && ! kill -0 "$holder" 2>/dev/null; then
      rm -rf "$dir/build.lock.d" # its holder was killed
    else
      sleep 0.2
    fi
  done
  echo $$ >"$dir/build.lock.d/pid"
  "$@"
  status=$?
  rm -rf "$dir/build.lock.d"
  return $status
}

# Sets the variables of find_build. Builds only where there is no build: a restart must not wait for Maven, and must not switch to
# another release just because the checkout has newer sources.
# shellcheck disable=SC2034,SC2154 # The variables are shared with castellan-env.sh.
find_checkout_build() {
  if ! find_dist; then
    with_build_lock build_if_missing && find_dist || exit 1
  elif sources_differ; then
    say "the sources are newer than this build. Run bin/castellan build to rebuild"
  fi
  castellan_jar=$castellan_cache/castellan-server.jar
  castellan_resolver_lib=$castellan_cache/lib/resolver
  castellan_archive=$castellan_cache/classes-$java_id.jsa
  read -r castellan_version <"$castellan_cache/version"
}
