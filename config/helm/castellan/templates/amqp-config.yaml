{{- if include "castellan.amqpPorts" . -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "castellan.fullname" . }}-amqp
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "castellan.labels" . | nindent 4 }}
data:
  {{- include "castellan.amqpFiles" . | nindent 2 }}
{{- end }}
