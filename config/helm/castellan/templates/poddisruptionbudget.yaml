{{- if and .Values.podDisruptionBudget.enabled (gt (int .Values.replicaCount) 1) -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "castellan.fullname" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "castellan.labels" . | nindent 4 }}
spec:
  # The quorum and min.insync.replicas both need two of the three pods.
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "castellan.selectorLabels" . | nindent 6 }}
{{- end }}
