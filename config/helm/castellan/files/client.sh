# shellcheck shell=bash
# Sourced by the scripts of the chart's jobs: finds the release's servers, and prints the settings of their clients.
# The variables come from the template castellan.jobPod, and a port's is empty if the release does not offer it.
set -euo pipefail
shopt -s nullglob inherit_errexit

readonly SECRETS=/etc/castellan
readonly JAAS_FILE=/run/castellan/jaas.conf

fail() {
  echo "castellan: $1" >&2
  exit 2
}

# Prints the longest name of the clients' Service that the certificate has, or else the full one.
service_host() {
  local host=$SERVICE_HOST
  while [ -d $SECRETS/tls ] && [[ $(openssl x509 -in $SECRETS/tls/tls.crt -noout -checkhost "$host") != *"does match"* ]]; do
    [[ $host == *.* ]] || { host=$SERVICE_HOST && break; }
    host=${host%.*}
  done
  echo "$host"
}

# service_url SCHEME PORT
service_url() {
  local scheme=$1
  [ ! -d $SECRETS/tls ] || scheme+=s
  echo "$scheme://$(service_host):$2"
}

# await_service SECONDS: a Service refuses connections until one of its pods is ready.
await_service() {
  local deadline=$((SECONDS + $1))
  until timeout 5 bash -c ": </dev/tcp/$SERVICE_HOST/9092" 2>/dev/null; do
    [ $SECONDS -lt $deadline ] || fail "$SERVICE_HOST:9092 has accepted no connection for $1 s. Check that the pods are ready"
    sleep 1
  done
}

# The nodes' own login, which is a super user's, for the internal listener.
print_node_config() {
  bash $SECRETS/chart/start.sh client-config
}

# The settings for AMQP and ZooKeeper. A reference to a variable needs no escapes, whatever the password is.
print_other_config() {
  printf '%s\n' config.providers=env config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider
  [ -z "$AMQP_PORT" ] || printf '%s\n' "amqp.user=\${env:AMQP_USER}" "amqp.password=\${env:AMQP_PASSWORD}"
  [ -z "${ZOOKEEPER_DIGEST:-}" ] || echo "zookeeper.digest=\${env:ZOOKEEPER_DIGEST}"
  [ ! -d $SECRETS/tls ] || printf 'zookeeper.ssl.%s\n' client.enable=true truststore.type=PEM truststore.location=$SECRETS/tls/ca.crt
}

if [[ -n $ZOOKEEPER_PORT && -d $SECRETS/cluster ]]; then
  bash $SECRETS/chart/start.sh zookeeper-login >$JAAS_FILE
  export CASTELLAN_OPTS="-Djava.security.auth.login.config=$JAAS_FILE ${CASTELLAN_OPTS:-}"
fi
