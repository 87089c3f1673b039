#!/usr/bin/env bash
# Prints how many nodes and bytes lie below each node of a snapshot, with the arguments and output of ZooKeeper's own script.
# Environment: JVMFLAGS, CLIENT_JVMFLAGS, ZK_CLIENT_HEAP (MB), JAVA_HOME.
set -u
. "$(dirname "$(readlink -f "${BASH_SOURCE[0]}" 2>/dev/null || echo "${BASH_SOURCE[0]}")")/../libexec/castellan-env.sh"

run_zookeeper_tool summary "$@"
