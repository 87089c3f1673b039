#!/usr/bin/env bash
# check-removal BROKER_COUNT BOOTSTRAP_SERVERS [dedicated]: compares the new revision with the installed one, which may be of any chart.
chart=/etc/castellan/chart installed=""
[ -e $chart/start.sh ] || exit 0
[ ! -e $chart/dedicated-controllers ] || installed=dedicated
if [ "$installed" != "${3:-}" ]; then
  echo "castellan: kraft.dedicatedControllers cannot be changed, because the new controllers would not have the cluster's metadata. Restore the value" >&2
  exit 2
fi
[ ! -e $chart/broker-count ] || exec bash $chart/start.sh check-drained "$1" "$2"
