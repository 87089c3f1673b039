{{/* A pod's claims by their names, as YAML: the size, and the value that it comes from. Takes the context of a StatefulSet. */}}
{{- define "castellan.volumeSizes" -}}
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

{{/*
Adds to each of those the size in its claim template, "initial", and the value for that. Kubernetes cannot change a template, so it keeps
the installed size, which only the user can tell if there is no lookup.
*/}}
{{- define "castellan.volumes" -}}
{{- $claims := include "castellan.volumeSizes" . | fromYaml -}}
{{- $templates := lookup "apps/v1" "StatefulSet" .Release.Namespace .Set.name | dig "spec" "volumeClaimTemplates" list -}}
{{- range $volume, $claim := $claims -}}
{{- $key := ternary $volume "controller" (not $.Controller) -}}
{{- $initial := get ($.Values.persistence.initialSizes | default dict) $key | default $claim.size -}}
{{- range $templates }}{{ if eq .metadata.name $volume }}{{ $initial = .spec.resources.requests.storage }}{{ end }}{{ end -}}
{{- $_ := merge $claim (dict "initial" $initial "initialValue" (print "persistence.initialSizes." $key)) -}}
{{- end -}}
{{ toYaml $claims }}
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

{{/* A StatefulSet as resize.jq takes it, as one line of JSON. Takes the StatefulSet's context. */}}
{{- define "castellan.wantedVolumes" -}}
{{- $set := dict "selector" (include "castellan.setSelector" . | fromYaml) "claims" (include "castellan.volumes" . | fromYaml) -}}
{{- $prefix := ternary "controller." "" (not (empty (and .Controller ((.Values.controller).persistence).storageClass))) -}}
{{ merge $set .Set (dict "class" (.Values.persistence.storageClass | default "") "classValue" (print $prefix "persistence.storageClass")) | toJson }}
{{- end -}}

{{/* The rules that resize.sh needs for a StatefulSet's claims. Takes its context. */}}
{{- define "castellan.resizeRules" -}}
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [get, patch]
  resourceNames:
    {{- range $volume, $_ := include "castellan.volumeSizes" . | fromYaml }}
    {{- range until $.Set.replicas }}
    - {{ $volume }}-{{ $.Set.name }}-{{ . }}
    {{- end }}
    {{- end }}
{{- end -}}

{{/* Prints "true" if the release grows its claims. */}}
{{- define "castellan.resizes" -}}
{{- $enabled := (.Values.persistence.resize).enabled -}}
{{- if kindIs "invalid" $enabled }}{{ $enabled = dig "rollout" "rbac" true .Values.AsMap }}{{ end -}}
{{ if and $enabled .Values.persistence.enabled }}true{{ end }}
{{- end -}}

{{/* Prints something if a new claim would be too small, and the pods therefore run resize.sh when they start. */}}
{{- define "castellan.podsResize" -}}
{{- if and (include "castellan.resizes" .) (include "castellan.rolloutAccount" .) -}}
{{- range include "castellan.forEachSet" (list . "castellan.wantedVolumes") | trim | splitList "\n" -}}
{{- range (fromJson .).claims }}{{ if ne (include "castellan.bytes" .size) (include "castellan.bytes" .initial) }}true{{ end }}{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/*
Compares a StatefulSet's volumes with the installed ones, and fails if they cannot be changed. Takes its context, and prints these words:
"raised" if a size was raised, "behind" if a claim is too small, and "unknown" if there is no StatefulSet or no lookup.
*/}}
{{- define "castellan.compareVolumes" -}}
{{- $set := include "castellan.wantedVolumes" . | fromJson -}}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace $set.name -}}
{{- $templates := dig "spec" "volumeClaimTemplates" list $installed -}}
{{- if not $installed }} unknown
{{- else if ne (empty $templates) (empty $set.claims) -}}
{{- fail (printf "persistence.enabled has changed, so the pods of %s would lose their data. Restore the value" $set.name) -}}
{{- end -}}

{{- range $templates -}}
{{- $class := .spec.storageClassName | default "" -}}
{{- if ne $class $set.class -}}
{{- fail (printf "%s is %q, but %s has %q, and a volume cannot change its class. Restore the value" $set.classValue $set.class $set.name $class) -}}
{{- end -}}
{{- end -}}

{{- range $volume, $claim := $set.claims -}}
{{- $wanted := include "castellan.bytes" $claim.size | int64 -}}
{{- $size := dig "metadata" "annotations" (printf "castellan.io/%s-size" $volume) $claim.initial $installed -}}
{{- $growth := sub $wanted (include "castellan.bytes" $size) -}}
{{- if lt $growth 0 -}}
{{- fail (printf "%s is %s, but %s has %s, and a volume cannot shrink. Set at least %s" $claim.value $claim.size (ternary $claim.initialValue $set.name (not $installed)) $size $size) -}}
{{- else if $growth }} raised
{{- end -}}
{{- range until $.Set.replicas -}}
{{- with lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (printf "%s-%s-%d" $volume $set.name .) -}}
{{- if lt (max (include "castellan.bytes" .spec.resources.requests.storage) (include "castellan.bytes" (dig "status" "capacity" "storage" "0" .))) $wanted }} behind
{{- if and $growth $installed (not (include "castellan.resizes" $)) -}}
{{- fail (printf "%s was raised, but the hook that grows volumes is off. Set persistence.resize.enabled=true, or first grow the claim %s and the others to %s yourself" $claim.value .metadata.name $claim.size) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
