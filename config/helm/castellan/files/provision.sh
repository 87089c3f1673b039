#!/usr/bin/env bash
# provision.sh SECONDS: applies the values of "provisioning", and waits for the cluster for this long.
# shellcheck source-path=SCRIPTDIR
. "${BASH_SOURCE[0]%/*}/client.sh"

readonly CONFIG=/run/castellan/client.properties

print_node_config >$CONFIG
exec castellan provision $SECRETS/jobs/provisioning.json --wait "$1" --bootstrap-server "$INTERNAL_SERVERS" --command-config $CONFIG
