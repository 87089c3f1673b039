{{/* Prints "true" if the voters are a StatefulSet of their own. */}}
{{- define "castellan.dedicatedControllers" -}}
{{ if (.Values.kraft).dedicatedControllers }}true{{ end }}
{{- end -}}

{{/* Prints "true" if a StatefulSet has the KRaft voters. */}}
{{- define "castellan.hasController" -}}
{{ if or .Controller (not (include "castellan.dedicatedControllers" .)) }}{{ include "castellan.kraft" . }}{{ end }}
{{- end -}}

{{/* At most 52 characters, like castellan.fullname. The hash keeps releases apart whose long names begin alike. */}}
{{- define "castellan.controllerName" -}}
{{- $name := include "castellan.fullname" . -}}
{{ if gt (len $name) 41 }}{{ trunc 35 $name }}-{{ sha256sum $name | trunc 5 }}{{ else }}{{ $name }}{{ end }}-controller
{{- end -}}

{{/* The DNS name of a dedicated controller is its pod's name, a dot and this domain. */}}
{{- define "castellan.controllerDomain" -}}
{{ include "castellan.controllerName" . }}-headless.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{/*
Includes a template once for each StatefulSet. Takes a list of the root context and the template's name. The template's context also has
.Set, with the name and the replicas. For dedicated controllers .Controller is true, and .Values are the values that apply to them.
*/}}
{{- define "castellan.forEachSet" -}}
{{- $root := first . -}}
{{- range $name, $replicas := include "castellan.statefulSets" $root | fromYaml -}}
{{- $context := pick $root "Values" "Release" "Chart" "Files" "Capabilities" "Template" -}}
{{- $_ := set $context "Set" (dict "name" $name "replicas" (int $replicas)) -}}
{{- if ne $name (include "castellan.fullname" $root) -}}
{{- $_ := set $context "Controller" true -}}
{{- $_ := set $context "Values" (deepCopy $root.Values) -}}
{{- include "castellan.applyControllerValues" $context.Values -}}
{{- end }}
{{ include (last $) $context }}
{{- end -}}
{{- end -}}

{{/* Turns a copy of the values into those of the controllers. */}}
{{- define "castellan.applyControllerValues" -}}
{{- range list "amqp" "mqtt" "stomp" "schemaRegistry" "external" }}{{ $_ := set $ . (dict "enabled" false) }}{{ end -}}
{{- /* These select the brokers by their labels. */ -}}
{{- range list "affinity" "topologySpreadConstraints" }}{{ $_ := unset $ . }}{{ end -}}
{{- $_ := set .sasl "existingSecret" "" -}}
{{- range $key, $value := .controller -}}
{{- if has $key (list "config" "persistence" "podAnnotations" "podLabels" "podDisruptionBudget") -}}
{{- range $entry, $setting := $value }}{{ $_ := set (get $ $key) $entry $setting }}{{ end -}}
{{- else -}}
{{- $_ := set $ $key $value -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* A StatefulSet's selector, as YAML. It is immutable, so Kubernetes rejects a change of the quorum. The claims get these labels too. */}}
{{- define "castellan.setSelector" -}}
{{ include "castellan.selectorLabels" . }}
{{ include "castellan.quorumLabel" . }}
{{- end -}}

{{/* A second label for dedicated controllers would not do, because a patch that lacks it can leave it in place. */}}
{{- define "castellan.quorumLabel" -}}
castellan.io/ensemble-size: "{{ int .Values.replicaCount }}{{ if include "castellan.dedicatedControllers" . }}-dedicated{{ end }}"
{{- end -}}

{{- define "castellan.validateControllers" -}}
{{- $dedicated := not (empty (include "castellan.dedicatedControllers" .)) -}}
{{- $brokers := int (include "castellan.brokerCount" .) -}}
{{- $copies := int (include "castellan.replicationFactor" .) -}}
{{- if and $dedicated (not (include "castellan.kraft" .)) -}}
{{- fail "kraft.dedicatedControllers is true, but kraft.enabled is false. Set kraft.enabled=true" -}}
{{- end -}}
{{- if and .Values.controller (not $dedicated) -}}
{{- fail (printf "controller.%s is set, but kraft.dedicatedControllers is false, so it applies to no pod. Remove it" (keys .Values.controller | sortAlpha | first)) -}}
{{- end -}}
{{- if and $dedicated (lt $brokers $copies) -}}
{{- fail (printf "brokerCount is %d, but topics get %d replicas. Raise brokerCount, or lower default.replication.factor in config" $brokers $copies) -}}
{{- end -}}

{{- /* The new voters would found an empty cluster. */ -}}
{{- $name := include "castellan.fullname" . -}}
{{- $found := list (lookup "apps/v1" "StatefulSet" .Release.Namespace $name | dig "spec" "selector" "matchLabels" dict) -}}
{{- range list "data" "metadata" -}}
{{- $found = append $found (lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (printf "%s-%s-0" . $name) | dig "metadata" "labels" dict) -}}
{{- end -}}
{{- range $found -}}
{{- $quorum := get . "castellan.io/ensemble-size" -}}
{{- if and $quorum (ne (hasSuffix "-dedicated" $quorum) $dedicated) -}}
{{- fail (printf "kraft.dedicatedControllers is %t, but %s or its volumes were created with %t. The new controllers would not have the cluster's metadata. Restore the value, or install under another name" $dedicated $name (not $dedicated)) -}}
{{- end -}}
{{- end -}}
{{- end -}}
