#!/usr/bin/env bash
# Ends every ZooKeeper server of this machine, found as the script that comes with Kafka finds them: by QuorumPeerMain in the process
# table. Environment: SIGNAL (TERM).
if [ "${1:-}" = -h ] || [ "${1:-}" = --help ]; then
  echo "USAGE: $0"
  echo "Sends SIGNAL (default: TERM) to every process on this machine that runs QuorumPeerMain."
  exit 0
fi
pids=$(ps axww | grep java | grep QuorumPeerMain | grep -v grep | awk '{print $1}')
if [ -z "$pids" ]; then
  echo "No zookeeper server to stop"
  exit 1
fi
kill -s "${SIGNAL:-TERM}" $pids
