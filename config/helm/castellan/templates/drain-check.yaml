{{- /*
Fails an upgrade or a rollback that would remove a broker with replicas. A hook runs before the release changes, so the ConfigMap that it
mounts still has the installed number of brokers. "lookup" cannot tell that: Argo CD has none, and a rollback does not render again.
*/ -}}
{{- $name := include "castellan.fullname" . -}}
{{- $brokers := int (include "castellan.brokerCount" .) -}}
{{- $installed := lookup "v1" "ConfigMap" .Release.Namespace (print $name "-start") | dig "data" "broker-count" 0 | int -}}
{{- $keepsBrokers := and (lookup "apps/v1" "StatefulSet" .Release.Namespace $name) (le $installed $brokers) -}}
{{- $check := printf "test ! -e /etc/castellan/chart/broker-count || exec bash /etc/castellan/chart/start.sh check-drained %d %s" $brokers (include "castellan.internalServers" .) -}}
apiVersion: batch/v1
kind: Job
{{ include "castellan.metadata" (list . (print $name "-is-drained")) }}
  annotations:
    helm.sh/hook: {{ if not $keepsBrokers }}pre-upgrade,{{ end }}pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 280
  ttlSecondsAfterFinished: 3600
  template:
    {{- /* Argo CD also runs the hook before the installation, so the volumes are optional. */}}
    {{- include "castellan.clientPod" (dict "root" . "role" "is-drained" "nodeLogin" true "optional" true "container" (dict "args" (list "bash" "-c" $check))) | nindent 4 }}
