{{- include "castellan.forEachSet" (list . "castellan.disruptionBudget") -}}

{{- define "castellan.disruptionBudget" -}}
{{- if and .Values.podDisruptionBudget.enabled (gt .Set.replicas 1) -}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
{{ include "castellan.metadata" (list . .Set.name) }}
spec:
  # A quorum needs two of three voters, and min.insync.replicas two of three replicas. Any two brokers may share a partition.
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "castellan.selectorLabels" . | nindent 6 }}
{{- end }}
{{- end }}
