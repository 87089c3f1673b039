# shellcheck shell=bash source=/dev/null
# For users' edited copies of zkEnv.sh and of the start scripts of earlier releases, which source this path.
. "${BASH_SOURCE[0]%castellan-env.sh}../libexec/castellan-env.sh"
