{{- if include "castellan.needsStartScript" . -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "castellan.fullname" . }}-start
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "castellan.labels" . | nindent 4 }}
data:
  start.sh: |
    {{- .Files.Get "files/start.sh" | nindent 4 }}
{{- end }}
