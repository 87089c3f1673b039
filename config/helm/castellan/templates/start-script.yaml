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
  {{- if include "castellan.podsResize" . }}
  resize.sh: {{ .Files.Get "files/resize.sh" | quote }}
  resize.jq: {{ .Files.Get "files/resize.jq" | quote }}
  volumes.json: {{ include "castellan.forEachSet" (list . "castellan.wantedVolumes") | trim | quote }}
  {{- end }}
  start.sh: |
    {{- .Files.Get "files/start.sh" | nindent 4 }}
