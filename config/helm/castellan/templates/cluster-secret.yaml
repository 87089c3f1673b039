{{- if and (include "castellan.secured" .) (not .Values.clusterSecret) -}}
{{- $name := include "castellan.clusterSecret" . -}}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "castellan.labels" . | nindent 4 }}
type: Opaque
data:
  # An upgrade keeps the password, so that a restarted pod can authenticate to the others.
  password: {{ lookup "v1" "Secret" .Release.Namespace $name | dig "data" "password" (randAlphaNum 40 | b64enc) | quote }}
{{- end }}
