{{- /*
Fails an upgrade or a rollback that would remove a broker with replicas, or the voters. A hook runs before the release changes, so the
ConfigMap that it mounts still describes the installed pods. "lookup" cannot tell that: Argo CD has none, and a rollback does not render again.
*/ -}}
{{- $name := include "castellan.fullname" . -}}
{{- $brokers := int (include "castellan.brokerCount" .) -}}
{{- $installed := lookup "v1" "ConfigMap" .Release.Namespace (print $name "-start") | dig "data" "broker-count" 0 | int -}}
{{- $keepsBrokers := and (lookup "apps/v1" "StatefulSet" .Release.Namespace $name) (le $installed $brokers) -}}
{{- $check := list "bash" "-c" (.Files.Get "files/check-removal.sh") "check-removal" (toString $brokers) (include "castellan.internalServers" .) -}}
{{- if include "castellan.dedicatedControllers" . }}{{ $check = append $check "dedicated" }}{{ end -}}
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
    {{- include "castellan.clientPod" (dict "root" . "role" "is-drained" "nodeLogin" true "optional" true "container" (dict "args" $check)) | nindent 4 }}
