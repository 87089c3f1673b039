#!/usr/bin/env bash
# Deletes the records of partitions up to given offsets. Runs Apache's tool; see docs/reference/tools.md.
# shellcheck source-path=SCRIPTDIR source=../libexec/tools/launcher.sh
. "$(dirname "$(readlink -f "${BASH_SOURCE[0]}" 2>/dev/null || echo "${BASH_SOURCE[0]}")")/../libexec/tools/launcher.sh"
run_kafka_tool kafka-delete-records.sh "$@"
