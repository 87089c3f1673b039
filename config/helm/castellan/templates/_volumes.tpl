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

{{/* A Kubernetes quantity in bytes. Kubernetes rewrites what it is given, such as 1.1Gi to 1181116006400m. */}}
{{- define "castellan.bytes" -}}
{{- $unit := regexFind "[mkKMGTPE]i?$" . -}}
{{- $bytes := float64 (trimSuffix $unit .) -}}
{{- if eq $unit "m" }}{{ $bytes = divf $bytes 1000 }}{{ end -}}
{{- range until (get (dict "k" 1 "K" 1 "M" 2 "G" 3 "T" 4 "P" 5 "E" 6) (trimSuffix "i" $unit) | int) -}}
{{- $bytes = mulf $bytes (ternary 1024 1000 (hasSuffix "i" $unit)) -}}
{{- end -}}
{{ round $bytes 0 | int64 }}
{{- end -}}

{{/* A StatefulSet as castellan-resize takes it, as an item of a YAML list. Takes the StatefulSet's context. */}}
{{- define "castellan.wantedVolumes" -}}
- name: {{ .Set.name | quote }}
  replicas: {{ .Set.replicas }}
  selector: {{ include "castellan.setSelector" . | fromYaml | toJson }}
  class: {{ .Values.persistence.storageClass | default "" | quote }}
  classValue: {{ if and .Controller ((.Values.controller).persistence).storageClass }}controller.{{ end }}persistence.storageClass
  claims: {{ include "castellan.volumes" . | fromYaml | toJson }}
{{- end -}}

{{/* Prints "true" if the release has the hooks of resize.yaml. */}}
{{- define "castellan.resizes" -}}
{{- $enabled := (.Values.persistence.resize).enabled -}}
{{- if kindIs "invalid" $enabled }}{{ $enabled = dig "rollout" "rbac" true .Values.AsMap }}{{ end -}}
{{ if and $enabled .Values.persistence.enabled }}true{{ end }}
{{- end -}}

{{/*
Compares a StatefulSet's volumes with the installed ones, and fails if they cannot be changed. Takes its context, and prints these words:
"raised" if a size was raised, "behind" if a claim is too small, and "unknown" if there is no StatefulSet or no lookup.
*/}}
{{- define "castellan.compareVolumes" -}}
{{- $set := include "castellan.wantedVolumes" . | fromYamlArray | first -}}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace $set.name -}}
{{- $templates := dig "spec" "volumeClaimTemplates" list $installed -}}
{{- if not $installed }} unknown
{{- else if ne (empty $templates) (empty $set.claims) -}}
{{- fail (printf "persistence.enabled has changed, so the pods of %s would lose their data. Restore the value" $set.name) -}}
{{- end -}}

{{- range $template := $templates -}}
{{- with get $set.claims .metadata.name -}}
{{- $size := $template.spec.resources.requests.storage -}}
{{- $class := $template.spec.storageClassName | default "" -}}
{{- $growth := sub (include "castellan.bytes" .size) (include "castellan.bytes" $size) -}}
{{- if ne $class $set.class -}}
{{- fail (printf "%s is %q, but %s has %q, and a volume cannot change its class. Restore the value" $set.classValue $set.class $set.name $class) -}}
{{- else if lt $growth 0 -}}
{{- fail (printf "%s is %s, but %s has %s, and a volume cannot shrink. Set at least %s" .value .size $set.name $size $size) -}}
{{- else if and $growth (not (include "castellan.resizes" $)) -}}
{{- fail (printf "%s was raised, but the hook that grows volumes is off. Set persistence.resize.enabled=true, or grow the claims yourself and run \"kubectl delete statefulset %s --cascade=orphan\" first" .value $set.name) -}}
{{- else if $growth }} raised
{{- end -}}
{{- end -}}
{{- end -}}

{{- range $volume, $claim := $set.claims -}}
{{- range until $.Set.replicas -}}
{{- with lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (printf "%s-%s-%d" $volume $set.name .) -}}
{{- $bytes := max (include "castellan.bytes" .spec.resources.requests.storage) (include "castellan.bytes" (dig "status" "capacity" "storage" "0" .)) -}}
{{- if lt $bytes (int64 (include "castellan.bytes" $claim.size)) }} behind{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
