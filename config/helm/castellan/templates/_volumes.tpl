{{/* A pod's claims by their names, as YAML: the size, and the value that it comes from. Takes the context of a StatefulSet. */}}
{{- define "castellan.volumes" -}}
{{- $persistence := .Values.persistence -}}
{{- $metadata := include "castellan.metadataVolume" . -}}
{{- if not $persistence.enabled -}}
{{- else if and .Controller ((.Values.controller).persistence).size -}}
metadata: {size: {{ .Values.controller.persistence.size | quote }}, value: controller.persistence.size}
{{- else -}}
{{ $metadata }}: {size: {{ get $persistence (print $metadata "Size") | quote }}, value: persistence.{{ $metadata }}Size}
{{- if not .Controller }}
data: {size: {{ $persistence.size | quote }}, value: persistence.size}
{{- end }}
{{- end -}}
{{- end -}}
