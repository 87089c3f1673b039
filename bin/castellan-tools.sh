#!/usr/bin/env bash
# The former name of `castellan tools`.
exec "$(dirname "$(readlink -f "${BASH_SOURCE[0]}" 2>/dev/null || echo "${BASH_SOURCE[0]}")")/castellan" tools "$@"
