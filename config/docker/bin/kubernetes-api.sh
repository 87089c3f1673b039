# shellcheck shell=bash
# Calls the Kubernetes API with the service account token that is mounted in the directory $ACCOUNT. The chart's resize.sh uses it too.

# api RESOURCE [CURL_OPTION...]: an empty RESOURCE is the namespace itself. The token stays out of the process list.
api() {
  local host=${KUBERNETES_SERVICE_HOST:-} group=api/v1
  [ -s "$ACCOUNT/token" ] || return 1
  [[ $host != *:* ]] || host="\\[$host\\]"
  [[ $1 != statefulsets/* ]] || group=apis/apps/v1
  echo "Authorization: Bearer $(<"$ACCOUNT/token")" |
    curl --silent --fail-early --max-time 5 --noproxy '*' --cacert "$ACCOUNT/ca.crt" --header @- "${@:2}" \
      "https://$host:${KUBERNETES_SERVICE_PORT:-443}/$group/namespaces/$(<"$ACCOUNT/namespace")/$1"
}
