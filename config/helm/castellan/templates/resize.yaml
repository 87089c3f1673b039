{{- /*
Runs castellan-resize, which grows the claims and makes way for a StatefulSet with other claim templates. Keeping the installed templates
would spare that, but it needs "lookup", and a volume that is replaced later would come back too small for its replicas.
A rollback does not render again, so every revision has a hook that makes way for its own templates.
*/ -}}
{{- $found := include "castellan.forEachSet" (list . "castellan.compareVolumes") -}}
{{- if include "castellan.resizes" . -}}
{{- $name := printf "%s-resize" (include "castellan.fullname" .) -}}
{{- $sets := include "castellan.forEachSet" (list . "castellan.wantedVolumes") | fromYamlArray -}}
{{- $hooks := dict "rollback" "pre-rollback" -}}
{{- if trim $found }}{{ $_ := set $hooks "upgrade" (ternary "pre-install,pre-upgrade" "pre-upgrade" (contains "behind" $found)) }}{{ end -}}
{{- /* The weights put this after the hooks that may refuse the change. */ -}}
{{- $annotations := dict "helm.sh/hook" (values $hooks | sortAlpha | join ",") "helm.sh/hook-weight" "90" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded,hook-failed" -}}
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
  - {apiGroups: [rbac.authorization.k8s.io], resources: [rolebindings], verbs: [delete], resourceNames: [{{ $name }}]}
  {{- range $set := $sets }}
  - {apiGroups: [apps], resources: [statefulsets], verbs: [get, delete], resourceNames: [{{ .name | quote }}]}
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [get, patch]
    resourceNames:
      {{- range $volume, $_ := .claims }}
      {{- range until (int $set.replicas) }}
      - {{ $volume }}-{{ $set.name }}-{{ . }}
      {{- end }}
      {{- end }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ $metadata }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ .Release.Namespace | quote }}}
{{- range $event, $hook := $hooks }}
{{- $args := list "bash" "-c" ($.Files.Get "files/resize.sh") "resize" $event $name }}
{{- range $sets }}{{ $args = append $args (toJson .) }}{{ end }}
{{- $resources := ($.Values.persistence.resize).resources | default (fromYaml "{requests: {cpu: 10m, memory: 64Mi}, limits: {cpu: 1, memory: 256Mi}}") }}
{{- $container := dict "args" $args "resources" $resources }}
{{- if and (eq $event "upgrade") (contains "raised" $found) }}
{{- $_ := set $container "env" (list (dict "name" "RESIZE_NEEDED" "value" "true")) }}
{{- end }}
{{- /* With these listed, the pod waits until Kubernetes has filled the Secret. */}}
{{- $items := list }}
{{- range list "token" "ca.crt" "namespace" }}{{ $items = append $items (dict "key" . "path" .) }}{{ end }}
{{- $volumes := dict "resize" (dict "secret" (dict "secretName" $name "items" $items)) }}
---
apiVersion: batch/v1
kind: Job
{{ include "castellan.metadata" (list $ (ternary $name (print (include "castellan.fullname" $) "-rollback") (eq $event "upgrade"))) }}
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
    {{- include "castellan.clientPod" (dict "root" $ "role" "resize" "optional" true "container" $container "volumes" $volumes) | nindent 4 }}
{{- end }}
{{- end }}
