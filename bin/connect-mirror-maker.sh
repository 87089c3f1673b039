#!/usr/bin/env bash
# Copies topics between clusters with MirrorMaker 2. Runs Apache's tool; see docs/reference/tools.md.
# shellcheck source-path=SCRIPTDIR source=../libexec/tools/launcher.sh
. "$(dirname "$(readlink -f "${BASH_SOURCE[0]}" 2>/dev/null || echo "${BASH_SOURCE[0]}")")/../libexec/tools/launcher.sh"
run_connect_worker connect-mirror-maker.sh mirrorMaker "$@"
