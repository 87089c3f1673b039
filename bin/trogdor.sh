#!/usr/bin/env bash
# Generates workloads and injects faults. Runs Apache's tool; see docs/reference/tools.md.
usage="Usage: $0 agent|coordinator|client|agent-client [options]"
case ${1:-help} in
  agent) class=agent.Agent ;;
  agent-client) class=agent.AgentClient ;;
  coordinator) class=coordinator.Coordinator ;;
  client) class=coordinator.CoordinatorClient ;;
  help | -h | --help) echo "$usage"; exit 0 ;;
  *) echo "Unknown action $1. $usage" >&2; exit 1 ;;
esac
exec "$(dirname "$(readlink -f "${BASH_SOURCE[0]}" 2>/dev/null || echo "${BASH_SOURCE[0]}")")/kafka-run-class.sh" "org.apache.kafka.trogdor.$class" "${@:2}"
