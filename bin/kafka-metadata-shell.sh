#!/usr/bin/env bash
# Browses a snapshot or a segment of KRaft's metadata log. Runs Apache's tool; see docs/reference/tools.md.
# shellcheck source-path=SCRIPTDIR source=../libexec/tools/launcher.sh
. "$(dirname "$(readlink -f "${BASH_SOURCE[0]}" 2>/dev/null || echo "${BASH_SOURCE[0]}")")/../libexec/tools/launcher.sh"
run_kafka_tool kafka-metadata-shell.sh "$@"
