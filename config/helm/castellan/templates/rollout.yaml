{{- /* What castellan-rollout needs to see the other pods, to take turns with them, and to replace a broken one out of turn. */ -}}
{{- if include "castellan.rolloutAccount" . -}}
{{- $name := printf "%s-rollout" (include "castellan.fullname" .) -}}
{{- $sets := include "castellan.statefulSets" . | fromYaml -}}
apiVersion: v1
kind: ServiceAccount
{{ include "castellan.metadata" (list . $name) }}
automountServiceAccountToken: false
---
# The pods keep their own service account, which may have pull secrets or a cloud identity, and which other pods may share.
apiVersion: v1
kind: Secret
type: kubernetes.io/service-account-token
{{ include "castellan.metadata" (list . $name) }}
  annotations:
    kubernetes.io/service-account.name: {{ $name }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ include "castellan.metadata" (list . $name) }}
rules:
  - {apiGroups: [""], resources: [namespaces], verbs: [get], resourceNames: [{{ .Release.Namespace | quote }}]}
  {{- range $set, $replicas := $sets }}
  - {apiGroups: [apps], resources: [statefulsets], verbs: [get], resourceNames: [{{ $set }}]}
  - {apiGroups: [""], resources: [configmaps], verbs: [get, patch], resourceNames: [{{ $set }}-stopping]}
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, delete]
    resourceNames:
      {{- range until (int $replicas) }}
      - {{ $set }}-{{ . }}
      {{- end }}
  {{- end }}
  {{- if include "castellan.podsResize" . }}
  {{- include "castellan.forEachSet" (list . "castellan.resizeRules") | trim | nindent 2 }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ include "castellan.metadata" (list . $name) }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ .Release.Namespace | quote }}}
{{- range $set, $_ := $sets }}
---
# The lock that a pod takes before it stops. It is not a Lease, because Argo CD ignores those.
apiVersion: v1
kind: ConfigMap
{{ include "castellan.metadata" (list $ (print $set "-stopping")) }}
{{- end }}
{{- end }}
