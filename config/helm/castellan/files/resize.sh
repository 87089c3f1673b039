#!/usr/bin/env bash
# resize.sh PROGRAM STATEFUL_SETS: grows claims to the release's sizes. PROGRAM is the text of resize.jq, which describes each line of
# STATEFUL_SETS. No claim grows until every check has passed. It only ever patches claims, so it can be killed and repeated at any moment.
set -euo pipefail
# shellcheck disable=SC2034 # kubernetes-api.sh reads it.
readonly ACCOUNT=${CASTELLAN_ACCOUNT_DIR:-/etc/castellan/resize}

fail() {
  echo "castellan: $1" >&2
  exit 1
}

# change CLAIM JSON: if that fails, it prints Kubernetes' reason.
change() {
  local response
  response=$(api "persistentvolumeclaims/$1" --fail-with-body --max-time 30 --request PATCH \
    --header "Content-Type: application/merge-patch+json" --data "$2") && return
  jq --raw-output --null-input 'input.message' <<<"$response" 2>/dev/null || echo "Kubernetes does not respond"
  return 1
}

grow() { change "$1" "{\"spec\": {\"resources\": {\"requests\": {\"storage\": \"$2\"}}}}"; }

plan() {
  while read -r wanted; do
    jq --raw-output '"statefulsets/\(.name)", "persistentvolumeclaims/\(.claims | keys[])-\(.name)-[0-\(.replicas - 1)]"' <<<"$wanted" |
      while read -r resource; do api "$resource" --show-error --retry 2 || exit; done |
      jq --slurp --raw-output --argjson wanted "$wanted" "$1" || return
  done <<<"$2"
}

# Images up to 0.4 lack this file.
# shellcheck source=/dev/null
if ! . /opt/castellan/docker/kubernetes-api.sh || ! steps=$(plan "$1" "$2"); then
  [ -z "${RESIZE_NEEDED:-}" ] || fail "cannot read the volumes' sizes from the Kubernetes API. No volume was changed"
  # Most runs have nothing to do, and must not keep an upgrade from repairing the cluster.
  echo "castellan: cannot read the volumes' sizes from the Kubernetes API, so none is changed"
  exit
fi

refusals=""
declare -A sizes=()
while IFS=$'\t' read -r step subject size value; do
  case $step in
    refuse) refusals+=$subject$'\ncastellan: ' ;;
    # Argo CD takes a claim with the release's label for its own whenever the StatefulSet is missing.
    keep) change "$subject" '{"metadata": {"annotations": {"argocd.argoproj.io/sync-options": "Delete=false,Prune=false"}}}' || true ;;
    grow | try)
      if reason=$(grow "$subject?dryRun=All" "$size"); then
        sizes[$subject]=$size
      elif [ "$step" = grow ]; then
        refusals+="$value is $size, but the claim $subject cannot grow. Check that its storage class has allowVolumeExpansion and that the quota has room, or restore the value. Kubernetes says: $reason"$'\ncastellan: '
      else
        echo "castellan: the claim $subject stays smaller than $value: $reason"
      fi
      ;;
  esac
done <<<"$steps"
[ -z "$refusals" ] || fail "${refusals}no volume was changed"

for claim in "${!sizes[@]}"; do
  reason=$(grow "$claim" "${sizes[$claim]}") || fail "the claim $claim cannot grow. Remove the cause, and repeat the upgrade. Kubernetes says: $reason"
  echo "castellan: the claim $claim now requests ${sizes[$claim]}"
done
