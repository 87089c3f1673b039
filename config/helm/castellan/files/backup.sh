#!/usr/bin/env bash
# backup.sh backup|restore [ARGUMENT]...: runs that castellan command on the release and its LOCATION.
# shellcheck source-path=SCRIPTDIR
. "${BASH_SOURCE[0]%/*}/client.sh"

readonly CONFIG=/run/castellan/client.properties
readonly STORE_CONFIG=/run/castellan/store.properties
readonly WAIT_SECONDS=300

{ print_node_config && print_other_config; } >$CONFIG
brokers=(--bootstrap-server "$INTERNAL_SERVERS" --command-config "$CONFIG")
# The registry's schemas are in a topic.
servers=("${brokers[@]}")
[ -z "$AMQP_PORT" ] || servers+=(--amqp "$(service_url http "$MANAGEMENT_PORT")")
[ -z "$ZOOKEEPER_PORT" ] || servers+=(--zookeeper "$(service_host):$ZOOKEEPER_PORT")

printf '%s\n' "$STORE_PROPERTIES" >$STORE_CONFIG
store=(--store-config "$STORE_CONFIG")
[ ! -d $SECRETS/encryption ] || store+=(--encryption-key "$SECRETS/encryption/key.pem")

case $1 in
  backup)
    [[ $LOCATION == s3://* ]] || (umask 077 && mkdir -p "$LOCATION")
    await_service $WAIT_SECONDS
    # It also fails if the location has another cluster's backups, so a new, empty cluster prunes none of them.
    castellan backup --to "$LOCATION" --allow-empty "${store[@]}" "${servers[@]}" "${@:2}" ||
      fail "the backup failed, so nothing was pruned. Options go into backup.extraArgs, and a new cluster needs a new backup.prefix"
    [ -z "$KEEP_LAST$KEEP_WITHIN" ] ||
      exec castellan backup prune --from "$LOCATION" "${store[@]}" ${KEEP_LAST:+--keep-last "$KEEP_LAST"} ${KEEP_WITHIN:+--keep-within "$KEEP_WITHIN"}
    ;;
  restore)
    castellan backup list --from "$LOCATION" "${store[@]}" || true # The restore reports the damage that concerns it.
    await_service $WAIT_SECONDS
    castellan health "${brokers[@]}" --wait $WAIT_SECONDS --expect-brokers "$(<$SECRETS/chart/broker-count)" --skip zookeeper \
      --ignore log_dir_filling,state_filling,hanging_transactions,unreplicated_internal_topic ||
      fail "nothing was restored, because topics get fewer replicas while a broker is missing. Repeat the job when the cluster is healthy"
    castellan restore --from "$LOCATION" "${store[@]}" "${servers[@]}" "${@:2}" ||
      fail "the restore failed. Put any options into backup.restore.extraArgs, and create another job, which resumes"
    echo "If this is a new cluster, it needs a new backup.prefix for its own backups."
    ;;
esac
