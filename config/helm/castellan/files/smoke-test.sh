#!/usr/bin/env bash
# "helm test": runs "castellan smoke-test" as an application would, through the clients' Service. If the release's Secrets have no user
# who may do that, the nodes' login lends it a user or an ACL for the test's own names.
# shellcheck source-path=SCRIPTDIR
. "${BASH_SOURCE[0]%/*}/client.sh"

readonly CONFIG=/run/castellan/client.properties
readonly NODE_CONFIG=/run/castellan/node.properties
readonly KEY_STORE=/run/castellan/keystore.pem
readonly PREFIX=__helm-test-

user="" lent_user="" lent_acl=""

as_node() {
  castellan "$@" --bootstrap-server "$INTERNAL_SERVERS" --command-config $NODE_CONFIG >/dev/null
}

clean_up() {
  local status=$?
  [ -z "$lent_acl" ] || as_node acl delete --topic $PREFIX --prefix --if-exists --yes 2>/tmp/errors || { cat /tmp/errors && status=1; }
  [ -z "$lent_user" ] || as_node user delete "$user" --if-exists --yes 2>/tmp/errors || { cat /tmp/errors && status=1; }
  exit $status
}

is_super_user() {
  [[ ";$SUPER_USERS;" == *";User:$1;"* ]]
}

configure_sasl() {
  local file password mechanism=PLAIN module=plain.Plain
  if [[ $MECHANISMS == *PLAIN* ]]; then
    for file in "$SECRETS"/kafka-users/*; do
      is_super_user "$user" || user=${file##*/}
    done
    password=$(<"$SECRETS/kafka-users/$user")
  else
    user=$PREFIX$(openssl rand -hex 4) lent_user=yes mechanism=${MECHANISMS%%,*} module=scram.Scram password=$(openssl rand -hex 24)
    as_node user create "$user" --mechanism "$mechanism" --password-stdin <<<"$password"
  fi
  password=${password//\\/\\\\}
  export JAAS_CONFIG="org.apache.kafka.common.security.${module}LoginModule required username=\"$user\" password=\"${password//\"/\\\"}\";"
  printf '%s\n' "sasl.mechanism=$mechanism" "sasl.jaas.config=\${env:JAAS_CONFIG}" basic.auth.credentials.source=SASL_INHERIT >>$CONFIG
}

configure_tls() {
  local identity=$SECRETS/client-certificate
  printf '%s\n' {,schema.registry.}ssl.truststore.{type=PEM,location=$SECRETS/tls/ca.crt} >>$CONFIG
  [ -d $identity ] || return 0
  [[ $(openssl x509 -in $identity/tls.crt -noout -purpose) == *"SSL client : Yes"* ]] ||
    fail "the test needs a certificate that is valid for client authentication. Name a Secret with tls.crt and tls.key in tests.clientCertificateSecret"
  openssl pkey -in $identity/tls.key -passin pass: | cat - $identity/tls.crt >$KEY_STORE
  printf '%s\n' {,schema.registry.}ssl.keystore.{type=PEM,location=$KEY_STORE} >>$CONFIG
}

trap clean_up EXIT
trap 'exit 143' TERM # A trap lets the running command finish, and remove what it has created.
print_node_config >$NODE_CONFIG
{ echo "security.protocol=$PROTOCOL" && print_other_config; } >$CONFIG
[ ! -d $SECRETS/tls ] || configure_tls
await_service "$WAIT_SECONDS"
[[ $PROTOCOL != SASL_* ]] || configure_sasl
if [ -n "$SUPER_USERS" ] && ! is_super_user "$user"; then
  lent_acl=yes
  # A certificate's principal depends on the brokers' mapping rules.
  as_node acl create --principal "User:${user:-*}" --operation all --topic $PREFIX --prefix
fi

[ -z "$ZOOKEEPER_IS_CLOSED" ] || echo "ZooKeeper: skipped, because only the brokers can reach it without zookeeper.existingSecret."
servers=(--bootstrap-server "$(service_host):9092")
[ -z "$ZOOKEEPER_PORT" ] || servers+=(--zookeeper "$(service_host):$ZOOKEEPER_PORT")
[ -z "$AMQP_PORT" ] || servers+=(--amqp-uri "$(service_url amqp "$AMQP_PORT")" "--vhost=$VHOST")
[ -z "${MQTT_PORT:-}" ] || servers+=(--mqtt-uri "$(service_url mqtt "$MQTT_PORT")")
[ -z "${STOMP_PORT:-}" ] || servers+=(--stomp-uri "$(service_url stomp "$STOMP_PORT")")
[ -z "$REGISTRY_PORT" ] || servers+=(--schema-registry "$(service_url http "$REGISTRY_PORT")")
castellan smoke-test "${servers[@]}" --command-config $CONFIG --prefix $PREFIX --wait "$WAIT_SECONDS"
