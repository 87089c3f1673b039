{{- /* Runs resize.sh before an upgrade. A rollback needs no hook, because all revisions have the same claim templates. */ -}}
{{- $found := include "castellan.forEachSet" (list . "castellan.compareVolumes") -}}
{{- if and (trim $found) (include "castellan.resizes" .) -}}
{{- $name := printf "%s-resize" (include "castellan.fullname" .) -}}
{{- $hook := ternary "pre-install,pre-upgrade" "pre-upgrade" (contains "behind" $found) -}}
{{- /* The weights put this after the hooks that may refuse the change. */ -}}
{{- $annotations := dict "helm.sh/hook" $hook "helm.sh/hook-weight" "90" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded,hook-failed" -}}
{{- $metadata := printf "%s\n  annotations:%s" (include "castellan.metadata" (list . $name)) (toYaml $annotations | nindent 4) -}}
apiVersion: v1
kind: ServiceAccount
{{ $metadata }}
automountServiceAccountToken: false
---
# As in rollout.yaml, the pod keeps the release's service account, which may have the pull secrets.
apiVersion: v1
kind: Secret
type: kubernetes.io/service-account-token
{{ $metadata }}
    kubernetes.io/service-account.name: {{ $name }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ $metadata }}
rules:
  - {apiGroups: [apps], resources: [statefulsets], verbs: [get], resourceNames: {{ include "castellan.statefulSets" . | fromYaml | keys | sortAlpha | toJson }}}
  {{- include "castellan.forEachSet" (list . "castellan.resizeRules") | trim | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ $metadata }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ .Release.Namespace | quote }}}
{{- $args := list "bash" "-c" (.Files.Get "files/resize.sh") "resize" (.Files.Get "files/resize.jq") (include "castellan.forEachSet" (list . "castellan.wantedVolumes") | trim) }}
{{- $resources := (.Values.persistence.resize).resources | default (fromYaml "{requests: {cpu: 10m, memory: 64Mi}, limits: {cpu: 1, memory: 256Mi}}") }}
{{- $container := dict "args" $args "resources" $resources }}
{{- if contains "raised" $found }}
{{- $_ := set $container "env" (list (dict "name" "RESIZE_NEEDED" "value" "true")) }}
{{- end }}
{{- /* With these listed, the pod waits until Kubernetes has filled the Secret. */}}
{{- $items := list }}
{{- range list "token" "ca.crt" "namespace" }}{{ $items = append $items (dict "key" . "path" .) }}{{ end }}
{{- $volumes := dict "resize" (dict "secret" (dict "secretName" $name "items" $items)) }}
---
apiVersion: batch/v1
kind: Job
{{ include "castellan.metadata" (list . $name) }}
  annotations:
    helm.sh/hook: {{ $hook }}
    helm.sh/hook-weight: "91"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 280
  ttlSecondsAfterFinished: 3600
  template:
    {{- include "castellan.clientPod" (dict "root" . "role" "resize" "optional" true "container" $container "volumes" $volumes) | nindent 4 }}
{{- end }}
