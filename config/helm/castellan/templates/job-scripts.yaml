{{/* The release's name with a suffix. If it must be cut, a hash keeps it unique. Takes a list of the root context, the suffix and the longest length. */}}
{{- define "castellan.shortName" -}}
{{- $name := include "castellan.fullname" (first .) -}}
{{- $room := sub (last .) (len (index . 1)) -}}
{{- if gt (len $name) $room }}{{ trunc (int (sub $room 6)) $name }}-{{ sha256sum $name | trunc 5 }}{{ else }}{{ $name }}{{ end }}{{ index . 1 }}
{{- end -}}

{{/*
The metadata and spec of a pod that runs one of the scripts below. Takes a dict:

  root, role, volumes  As for castellan.clientPod.
  values               The feature's values, for resources, podAnnotations and the like.
  command              The script's name and its arguments.
  env                  Variables by name, beside those that client.sh needs.
  skip                 The protocols that it does not use.
  envFrom              As in a container.
*/}}
{{- define "castellan.jobPod" -}}
{{- $root := .root -}}
{{- $amqp := ternary dict (include "castellan.amqpPorts" $root | fromYaml) (has "amqp" .skip) -}}
{{- $texts := dict "SERVICE_HOST" (include "castellan.serviceHost" $root) "INTERNAL_SERVERS" (include "castellan.internalServers" $root) -}}
{{- $_ := set $texts "ZOOKEEPER_PORT" (ternary "" (include "castellan.zookeeperPort" $root) (has "zookeeper" .skip)) -}}
{{- $_ := set $texts "AMQP_PORT" $amqp.amqp -}}
{{- $_ := set $texts "MANAGEMENT_PORT" $amqp.management -}}
{{- /* A replaced broker has a new address. */ -}}
{{- $_ := set $texts "CASTELLAN_OPTS" "-Dsun.net.inetaddr.ttl=5 -Dsun.net.inetaddr.negative.ttl=1" -}}
{{- range $name, $value := .env }}{{ $_ := set $texts $name $value }}{{ end -}}
{{- $env := dict -}}
{{- range $name, $value := $texts -}}
{{- $_ := set $env $name (dict "name" $name "value" (include "castellan.configValue" ($value | default "") | replace "$" "$$")) -}}
{{- end -}}
{{- if $amqp -}}
{{- range $name, $key := dict "AMQP_USER" "username" "AMQP_PASSWORD" "password" -}}
{{- $_ := set $env $name (dict "name" $name "valueFrom" (dict "secretKeyRef" (dict "name" $root.Values.amqp.existingSecret "key" $key))) -}}
{{- end -}}
{{- end -}}
{{- range .values.extraEnv }}{{ $_ := unset $env .name }}{{ end -}}
{{- $variables := list -}}
{{- range $env }}{{ $variables = append $variables . }}{{ end -}}

{{- $args := list "bash" (print "/etc/castellan/jobs/" (first .command)) -}}
{{- range rest .command }}{{ $args = append $args (include "castellan.configValue" . | replace "$" "$$") }}{{ end -}}
{{- $client := merge (pick . "root" "role") (pick .values "extraVolumes" "extraVolumeMounts") (dict "nodeLogin" true) -}}
{{- $_ := set $client "container" (dict "args" $args "env" (concat $variables (.values.extraEnv | default list)) "envFrom" .envFrom "resources" .values.resources) -}}
{{- $_ := set $client "volumes" (set .volumes "jobs" (dict "configMap" (dict "name" (print (include "castellan.fullname" $root) "-jobs")))) -}}
{{- $_ := set $client "pod" (pick .values "serviceAccountName") -}}
{{- with .values.podAnnotations }}{{ $_ := set $client "metadata" (dict "annotations" .) }}{{ end -}}
{{- include "castellan.clientPod" $client -}}
{{- end -}}

{{- $scripts := list -}}
{{- if (.Values.provisioning).enabled }}{{ $scripts = append $scripts "provision.sh" }}{{ end -}}
{{- if (.Values.backup).enabled }}{{ $scripts = append $scripts "backup.sh" }}{{ end -}}
{{- if dig "tests" "enabled" true .Values.AsMap }}{{ $scripts = append $scripts "smoke-test.sh" }}{{ end -}}
{{- if $scripts -}}
apiVersion: v1
kind: ConfigMap
{{ include "castellan.metadata" (list . (print (include "castellan.fullname" .) "-jobs")) }}
data:
  {{- range prepend $scripts "client.sh" }}
  {{ . }}: |
    {{- $.Files.Get (print "files/" .) | trim | nindent 4 }}
  {{- end }}
  {{- if (.Values.provisioning).enabled }}
  provisioning.json: |-
    {{- include "castellan.provisioningFile" . | nindent 4 }}
  {{- end }}
{{- end }}
