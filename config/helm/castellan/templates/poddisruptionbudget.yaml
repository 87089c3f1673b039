{{- if and .Values.podDisruptionBudget.enabled (gt (int (include "castellan.brokerCount" .)) 1) -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "castellan.fullname" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "castellan.labels" . | nindent 4 }}
spec:
  # min.insync.replicas needs two of a partition's three replicas, and any two pods may share a partition.
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "castellan.selectorLabels" . | nindent 6 }}
{{- end }}
