#!/usr/bin/env bash
# Consumes records in a share group and reports each event as JSON. Runs Apache's tool; see docs/reference/tools.md.
# shellcheck source-path=SCRIPTDIR source=../libexec/tools/launcher.sh
. "$(dirname "$(readlink -f "${BASH_SOURCE[0]}" 2>/dev/null || echo "${BASH_SOURCE[0]}")")/../libexec/tools/launcher.sh"
run_kafka_tool kafka-verifiable-share-consumer.sh "$@"
