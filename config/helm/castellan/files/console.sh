#!/usr/bin/env bash
# Runs "castellan console" with the given options, after preparing what client.properties takes from Secrets.
set -euo pipefail

readonly TLS=/etc/castellan/tls
readonly KEY_STORE=/run/castellan/keystore.pem
readonly PASSWORD_FILE=/etc/castellan/user/password

# The console reads one PEM file with a PKCS#8 key. It reloads a changed one if the key matches the certificate.
update_key_store() {
  { openssl pkey -in $TLS/tls.key -passin pass: && cat $TLS/tls.crt; } >$KEY_STORE.new || return 1
  cmp -s $KEY_STORE.new $KEY_STORE || mv $KEY_STORE.new $KEY_STORE
}

if [ -e $TLS/tls.key ]; then
  update_key_store
  (while sleep 30; do update_key_store || true; done &)
fi
if [ -e $PASSWORD_FILE ]; then
  password=$(<$PASSWORD_FILE)
  password=${password//\\/\\\\}
  export JAAS_PASSWORD=${password//\"/\\\"}
fi
exec castellan console "$@"
