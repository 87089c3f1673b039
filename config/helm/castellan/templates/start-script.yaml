apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "castellan.fullname" . }}-start
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "castellan.labels" . | nindent 4 }}
data:
  broker-count: {{ include "castellan.brokerCount" . | quote }}
  {{- if include "castellan.dedicatedControllers" . }}
  dedicated-controllers: "true"
  {{- end }}
  {{- if .Values.external.enabled }}
  external-addresses: {{ include "castellan.externalAddresses" (list . (include "castellan.brokerCount" .)) | quote }}
  {{- end }}
  start.sh: |
    {{- .Files.Get "files/start.sh" | nindent 4 }}
