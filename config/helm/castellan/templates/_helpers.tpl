{{/* At most 52 characters, because Kubernetes and this chart append up to 11 to make names and labels of at most 63. */}}
{{- define "castellan.fullname" -}}
{{- $name := ternary .Release.Name (printf "%s-castellan" .Release.Name) (contains "castellan" .Release.Name) -}}
{{- .Values.fullnameOverride | default $name | replace "." "-" | trunc 52 | trimSuffix "-" -}}
{{- end -}}

{{- define "castellan.selectorLabels" -}}
app.kubernetes.io/name: castellan{{ if .Controller }}-controller{{ end }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "castellan.labels" -}}
{{ include "castellan.selectorLabels" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end -}}

{{/* An object's metadata, to which annotations may be appended. Takes a list of the root context and the name. */}}
{{- define "castellan.metadata" -}}
metadata:
  name: {{ last . }}
  namespace: {{ (first .).Release.Namespace | quote }}
  labels:
    {{- include "castellan.labels" (first .) | nindent 4 }}
{{- end -}}

{{/* The number of pods by the name of their StatefulSet, as YAML. */}}
{{- define "castellan.statefulSets" -}}
{{ include "castellan.fullname" . | quote }}: {{ include "castellan.brokerCount" . }}
{{- if include "castellan.dedicatedControllers" . }}
{{ include "castellan.controllerName" . }}: {{ int .Values.replicaCount }}
{{- end }}
{{- end -}}

{{- define "castellan.image" -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end -}}

{{/* The DNS name of a pod is its name, a dot and this domain. */}}
{{- define "castellan.podDomain" -}}
{{ include "castellan.fullname" . }}-headless.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{/* The pod template must not depend on this, or adding a broker would restart the others. */}}
{{- define "castellan.brokerCount" -}}
{{ .Values.brokerCount | default .Values.replicaCount | int }}
{{- end -}}

{{/* The lowest brokerCount, and so the number of brokers that always exist. */}}
{{- define "castellan.minBrokerCount" -}}
{{ if include "castellan.dedicatedControllers" . }}{{ include "castellan.replicationFactor" . }}{{ else }}{{ int .Values.replicaCount }}{{ end }}
{{- end -}}

{{- define "castellan.clusterSecret" -}}
{{ .Values.clusterSecret | default (printf "%s-cluster" (include "castellan.fullname" .)) }}
{{- end -}}

{{/* The name of the Secret with tls.crt, tls.key and ca.crt, or nothing without TLS. */}}
{{- define "castellan.tlsSecret" -}}
{{ if (.Values.tls.certManager).enabled }}{{ include "castellan.fullname" . }}-issued-tls{{ else }}{{ .Values.tls.existingSecret }}{{ end }}
{{- end -}}

{{/* The conditions below print "true" or nothing. */}}
{{- define "castellan.secured" -}}
{{ if or .Values.tls.enabled .Values.sasl.enabled }}true{{ end }}
{{- end -}}

{{- define "castellan.authenticatesClients" -}}
{{ if or .Values.sasl.enabled (and .Values.tls.enabled (eq .Values.tls.clientAuth "required")) }}true{{ end }}
{{- end -}}

{{/* "helm upgrade --reuse-values" from a chart without this value leaves it unset. */}}
{{- define "castellan.kraft" -}}
{{ if (.Values.kraft).enabled }}true{{ end }}
{{- end -}}

{{/* The name of the volume that holds the cluster's metadata. */}}
{{- define "castellan.metadataVolume" -}}
{{ if include "castellan.kraft" . }}metadata{{ else }}zookeeper{{ end }}
{{- end -}}

{{/* The ZooKeeper port that other pods can reach, or nothing. */}}
{{- define "castellan.zookeeperPort" -}}
{{- if include "castellan.kraft" . }}
{{- else if not (include "castellan.secured" .) }}2181
{{- else if .Values.zookeeper.existingSecret }}{{ ternary 2281 2181 .Values.tls.enabled }}
{{- end -}}
{{- end -}}

{{/* Those of mqtt and stomp that are on, as a JSON list. */}}
{{- define "castellan.plugins" -}}
{{- $on := list -}}
{{- range list "mqtt" "stomp" }}{{ if dig "enabled" false (index $.Values . | default dict) }}{{ $on = append $on . }}{{ end }}{{ end -}}
{{- toJson $on -}}
{{- end -}}

{{/* The ports of AMQP, MQTT and STOMP by their names, as YAML. Empty if all are off. */}}
{{- define "castellan.amqpPorts" -}}
{{- $plugins := include "castellan.plugins" . | fromJsonArray -}}
{{- if or (.Values.amqp).enabled $plugins -}}
amqp: {{ ternary 5671 5672 .Values.tls.enabled }}
management: {{ ternary 15671 15672 .Values.tls.enabled }}
{{- if has "mqtt" $plugins }}
mqtt: {{ ternary 8883 1883 .Values.tls.enabled }}
web-mqtt: {{ ternary 15676 15675 .Values.tls.enabled }}
{{- end }}
{{- if has "stomp" $plugins }}
stomp: {{ ternary 61614 61613 .Values.tls.enabled }}
web-stomp: {{ ternary 15673 15674 .Values.tls.enabled }}
{{- end }}
{{- end -}}
{{- end -}}

{{- define "castellan.clientProtocol" -}}
{{ if .Values.sasl.enabled }}SASL_{{ end }}{{ ternary "SSL" "PLAINTEXT" .Values.tls.enabled }}
{{- end -}}

{{/* The host that a pod advertises to external clients. Takes a list of the root context and the pod's ordinal. */}}
{{- define "castellan.externalHost" -}}
{{- $hosts := (first .).Values.external.hosts -}}
{{- if $hosts }}{{ index $hosts (mod (last .) (len $hosts)) }}{{ else }}$(NODE_IP){{ end -}}
{{- end -}}

{{- define "castellan.externalPort" -}}
{{- $external := (first .).Values.external -}}
{{- if eq $external.type "NodePort" }}{{ add $external.firstNodePort (last .) }}{{ else }}{{ int $external.port }}{{ end -}}
{{- end -}}

{{/* The external addresses of the first pods. Takes a list of the root context and their number. */}}
{{- define "castellan.externalAddresses" -}}
{{- range $ordinal := until (int (last .)) }}
{{- $pod := list (first $) $ordinal }}
{{- if $ordinal }} {{ end }}{{ include "castellan.externalHost" $pod }}:{{ include "castellan.externalPort" $pod }}
{{- end }}
{{- end -}}

{{/* A config value as text. Helm reads numbers as floats, which toString would print as 1.073741824e+09. */}}
{{- define "castellan.configValue" -}}
{{- if kindIs "string" . }}{{ . }}{{ else }}{{ toJson . }}{{ end -}}
{{- end -}}
