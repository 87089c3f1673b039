#!/usr/bin/env bash
# Completes a pod's configuration with what a manifest cannot hold: the pod's role and external address, and the contents of Secrets.
# Credentials go only into this process's environment and into /run/castellan, which is in memory.
# The hooks of other revisions of the release call "start.sh check-drained", so its arguments must not change.
set -euo pipefail
shopt -s nullglob inherit_errexit

readonly SECRETS=/etc/castellan
readonly CHART=/etc/castellan/chart
readonly CLIENT_CONFIG=/run/castellan/client.properties
readonly KEY_STORE=/run/castellan/keystore.pem
readonly JAAS_FILE=/run/castellan/jaas.conf
readonly NODE_USER=castellan-node
readonly PLAIN_MODULE="org.apache.kafka.common.security.plain.PlainLoginModule required"

fail() {
  echo "castellan: $1" >&2
  exit 2
}

# Keeps a pod's metadata away from another quorum, whose empty members could outvote it. The templates refuse that too, but
# "helm template" cannot see volumes that have outlived their StatefulSet.
check_quorum() {
  local volume=/var/lib/zookeeper size=$QUORUM_SIZE created=$dedicated
  [ -z "${KAFKA_PROCESS_ROLES:-}" ] || volume=/var/lib/metadata
  if [ -s $volume/quorum-size ]; then
    read -r size created <<<"$(<$volume/quorum-size)"
  elif [ -e $volume/log/meta.properties ]; then
    created=""
  elif [ -e $volume/data/version-2/currentEpoch ]; then
    size=3 # Charts up to 0.3 run an ensemble of three or a standalone server, and do not write the file.
  elif compgen -G "$volume/log/version-2/log.*" >/dev/null; then
    size=1
  fi
  [ "$created" = "$dedicated" ] ||
    fail "kraft.dedicatedControllers has changed since the volumes of $POD_NAME were created. Uninstall the release, and install it with the previous value"
  [ "$size" = "$QUORUM_SIZE" ] ||
    fail "replicaCount is $QUORUM_SIZE, but the volumes of $POD_NAME were created with $size. Set replicaCount=$size, and use brokerCount to add brokers"
  [ -s $volume/quorum-size ] || { echo "$size${dedicated:+ $dedicated}" >$volume/quorum-size && sync $volume/quorum-size $volume; }
}

check_controller() {
  local host=${KAFKA_ADVERTISED_LISTENERS#*://}
  host=${host%:*}
  [ "${POD_NAME##*-}" -lt "$QUORUM_SIZE" ] || fail "pod $POD_NAME is not one of the release's $QUORUM_SIZE voters. Scale the StatefulSet back"
  [[ -s $SECRETS/tls/tls.crt && ${!KAFKA_*} != *ENDPOINT_IDENTIFICATION_ALGORITHM* ]] || return 0
  [[ $(openssl x509 -in "$SECRETS/tls/tls.crt" -noout -checkhost "$host") != *"NOT match"* ]] ||
    fail "the certificate in tls.existingSecret is not valid for the controllers. Add the name *.${host#*.}"
}

configure_non_voter() {
  local first_voter
  # check_drained would not know of a pod that "kubectl scale" has added.
  [ "${POD_NAME##*-}" -lt "$(<$CHART/broker-count)" ] ||
    fail "pod $POD_NAME is not one of the release's $(<$CHART/broker-count) brokers. Scale the StatefulSet back, and raise brokerCount"
  if [ -n "${KAFKA_PROCESS_ROLES:-}" ]; then
    KAFKA_PROCESS_ROLES=broker
    KAFKA_LISTENERS=${KAFKA_LISTENERS%,CONTROLLER:*}
  else
    # With a server in every pod, the Service may send ZooKeeper's clients to any pod, and a secured release opens no client port.
    first_voter=${ZOO_SERVERS%%,*}
    ZOO_SERVERS+=",$POD_NAME.${first_voter#*.}:2888:3888:observer::$((${POD_NAME##*-} + 1))"
  fi
  if [ -n "${EXTERNAL_ADDRESSES:-}" ]; then
    EXTERNAL_ADDRESSES=$(<$CHART/external-addresses)
    EXTERNAL_ADDRESSES=${EXTERNAL_ADDRESSES//"\$(NODE_IP)"/$NODE_IP}
  fi
}

advertise_external_listener() {
  local addresses ordinal=${POD_NAME##*-} address host
  read -r -a addresses <<<"$EXTERNAL_ADDRESSES"
  address=${addresses[ordinal]}
  host=${address%:*}
  [[ $host != *:* ]] || address=[$host]:${address##*:}
  export KAFKA_ADVERTISED_LISTENERS+=",EXTERNAL://$address"
}

# The server reads one PEM file with a PKCS#8 key. cert-manager writes PKCS#1 by default.
print_key_store() {
  openssl pkey -in "$SECRETS/tls/tls.key" -passin pass: 2>/dev/null && cat "$SECRETS/tls/tls.crt"
}

key_matches_certificate() {
  local public_key
  public_key=$(openssl pkey -in "$1" -pubout 2>/dev/null) && [ "$public_key" = "$(openssl x509 -in "$1" -noout -pubkey 2>/dev/null)" ]
}

# Replaces the key store if the Secret holds a different, usable key pair.
update_key_store() {
  print_key_store >"$KEY_STORE.new" && key_matches_certificate "$KEY_STORE.new" || return 1
  cmp -s "$KEY_STORE.new" "$KEY_STORE" || mv "$KEY_STORE.new" "$KEY_STORE"
}

configure_tls() {
  local file
  for file in tls.crt tls.key ca.crt; do
    [ -s "$SECRETS/tls/$file" ] || fail "the Secret in tls.existingSecret has no $file. It needs tls.crt, tls.key and ca.crt"
  done
  update_key_store || fail "tls.key in the Secret in tls.existingSecret is not the unencrypted PEM key of tls.crt. Correct the Secret"
  # The kubelet updates the mounted Secret when the certificate is renewed, and the server reloads a key store that has changed.
  (while sleep 30; do
    update_key_store || echo "castellan: keeping the current certificate, because tls.key in the updated Secret does not match tls.crt" >&2
  done &)
}

# user_options DIRECTORY VALUE_NAME: prints the JAAS option user_NAME="PASSWORD" for each key of a mounted Secret.
user_options() {
  local file user password files=("$1"/*)
  [ ${#files[@]} -gt 0 ] || fail "the Secret in $2 is empty. Add one key per user, whose value is the password"
  for file in "${files[@]}"; do
    user=${file##*/}
    password=$(<"$file")
    [ "$user" != $NODE_USER ] || fail "the Secret in $2 has the user $NODE_USER, which is reserved for the nodes. Rename it"
    [[ -n $password && $password != *[$'\r\n']* ]] || fail "the password of $user in the Secret in $2 is empty or has a line break. Change it"
    password=${password//\\/\\\\}
    printf ' user_%s="%s"' "$user" "${password//\"/\\\"}"
  done
}

# node_password PURPOSE: derives a password from the cluster Secret. Without TLS the brokers send theirs in clear text, and it must
# not also admit an eavesdropper to the ensemble.
node_password() {
  local digest
  digest=$(printf '%s:%s' "$1" "$(<"$SECRETS/cluster/password")" | sha256sum)
  printf '%s' "${digest%% *}"
}

configure_kafka_sasl() {
  local password users listener
  password=$(node_password kafka)
  export KAFKA_LISTENER_NAME_INTERNAL_PLAIN_SASL_JAAS_CONFIG="$PLAIN_MODULE username=\"$NODE_USER\" password=\"$password\" user_$NODE_USER=\"$password\";"
  [ -d "$SECRETS/kafka-users" ] || return 0
  users=$(user_options "$SECRETS/kafka-users" sasl.existingSecret)
  for listener in CLIENT ${EXTERNAL_ADDRESSES:+EXTERNAL}; do
    export "KAFKA_LISTENER_NAME_${listener}_PLAIN_SASL_JAAS_CONFIG=$PLAIN_MODULE$users;"
  done
  echo "KafkaServer { org.apache.kafka.common.security.scram.ScramLoginModule required; };" >>"$JAAS_FILE"
}

configure_controller_sasl() {
  local password
  password=$(node_password controller)
  export KAFKA_LISTENER_NAME_CONTROLLER_PLAIN_SASL_JAAS_CONFIG="$PLAIN_MODULE username=\"$NODE_USER\" password=\"$password\" user_$NODE_USER=\"$password\";"
}

configure_zookeeper_sasl() {
  local module="org.apache.zookeeper.server.auth.DigestLoginModule required" password users
  password=$(node_password zookeeper)
  printf '%s\n' "QuorumServer { $module user_$NODE_USER=\"$password\"; };" \
    "QuorumLearner { $module username=\"$NODE_USER\" password=\"$password\"; };" >>"$JAAS_FILE"
  [ -d "$SECRETS/zookeeper-users" ] || return 0
  users=$(user_options "$SECRETS/zookeeper-users" zookeeper.existingSecret)
  [[ $users != *\$\{* ]] || fail "a password in the Secret in zookeeper.existingSecret contains \${, which a JAAS file cannot hold. Change it"
  { echo "Server { $module user_$NODE_USER=\"$password\"$users; };" && print_zookeeper_login; } >>"$JAAS_FILE"
}

print_zookeeper_login() {
  echo "Client { org.apache.zookeeper.server.auth.DigestLoginModule required username=\"$NODE_USER\" password=\"$(node_password zookeeper)\"; };"
}

# Prints the settings with which a tool connects to the internal listener.
print_client_config() {
  [ -d "$SECRETS/cluster" ] || return 0
  printf '%s\n' sasl.mechanism=PLAIN "sasl.jaas.config=$PLAIN_MODULE username=\"$NODE_USER\" password=\"$(node_password kafka)\";"
  if [ -d "$SECRETS/tls" ]; then
    printf '%s\n' security.protocol=SASL_SSL ssl.truststore.type=PEM "ssl.truststore.location=$SECRETS/tls/ca.crt"
  else
    echo security.protocol=SASL_PLAINTEXT
  fi
}

# check_drained BROKER_COUNT BOOTSTRAP_SERVERS: fails unless the brokers that the new count removes are empty.
check_drained() {
  local removed
  mapfile -t removed < <(seq "$1" $(($(<$CHART/broker-count) - 1)))
  [ ${#removed[@]} -gt 0 ] || return 0 # An upgrade must be able to repair a cluster that is down.
  print_client_config >$CLIENT_CONFIG
  castellan drain "${removed[@]}" --check --if-exists --bootstrap-server "$2" --command-config $CLIENT_CONFIG ||
    fail "brokerCount=$1 would remove brokers that may have replicas. Run \"castellan drain ${removed[*]} --execute\" first, or set brokerCount=$(<$CHART/broker-count)"
}

if [ "${1:-}" = check-drained ]; then
  check_drained "$2" "$3"
  exit
elif [ "${1:-}" = client-config ]; then
  print_client_config
  exit
elif [ "${1:-}" = zookeeper-login ]; then
  print_zookeeper_login
  exit
fi

# During an upgrade from a chart up to 0.3, a pod that has not been replaced yet may restart with this script and without the variable.
if [ -n "${QUORUM_SIZE:-}" ]; then
  case ${KAFKA_PROCESS_ROLES:-} in
    controller) dedicated=dedicated; check_controller ;;
    broker) dedicated=dedicated; configure_non_voter ;;
    *) dedicated=""; [ "${POD_NAME##*-}" -lt "$QUORUM_SIZE" ] || configure_non_voter ;;
  esac
  check_quorum
fi
[[ ! -v POD_ZONE || -n $POD_ZONE ]] ||
  fail "zones.enabled is true, but pod $POD_NAME has no label topology.kubernetes.io/zone. Kubernetes copies it from the node since 1.35. Set zones.enabled=false"
[ -z "${EXTERNAL_ADDRESSES:-}" ] || advertise_external_listener
[ ! -d "$SECRETS/tls" ] || configure_tls
if [ -d "$SECRETS/cluster" ]; then
  [ -s "$SECRETS/cluster/password" ] || fail "the Secret in clusterSecret has no password. Add the key \"password\" with a long random value"
  : >"$JAAS_FILE"
  print_client_config >$CLIENT_CONFIG
  [ "${KAFKA_PROCESS_ROLES:-}" = controller ] || configure_kafka_sasl
  if [ -n "${KAFKA_PROCESS_ROLES:-}" ]; then configure_controller_sasl; else configure_zookeeper_sasl; fi
  export CASTELLAN_OPTS="-Djava.security.auth.login.config=$JAAS_FILE ${CASTELLAN_OPTS:-}"
fi
if command -v castellan-rollout >/dev/null; then # Images up to 0.4 lack it.
  echo $$ >"${TMPDIR:-/tmp}/server.pid"
  (castellan-rollout start &)
fi
# A new claim has the size of its template, which dates from the installation.
[ ! -e $CHART/resize.sh ] || (CASTELLAN_ACCOUNT_DIR=$SECRETS/rollout bash $CHART/resize.sh "$(<$CHART/resize.jq)" "$(<$CHART/volumes.json)" &)
exec castellan-entrypoint castellan run --from-env
