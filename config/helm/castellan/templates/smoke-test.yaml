{{- $values := .Values.tests | default dict -}}
{{- if dig "enabled" true $values -}}
{{- if and $values.clientCertificateSecret (eq .Values.tls.clientAuth "none") -}}
{{- fail "tests.clientCertificateSecret is set, but tls.clientAuth is none, so no server would ask for it. Remove it" -}}
{{- end -}}
{{- $volumes := dict -}}
{{- with .Values.sasl.existingSecret }}{{ $_ := set $volumes "kafka-users" (dict "secret" (dict "secretName" .)) }}{{ end -}}
{{- if or $values.clientCertificateSecret (eq .Values.tls.clientAuth "required") -}}
{{- $_ := set $volumes "client-certificate" (dict "secret" (dict "secretName" ($values.clientCertificateSecret | default (include "castellan.tlsSecret" .)))) -}}
{{- end -}}
{{- $env := dict "PROTOCOL" (include "castellan.clientProtocol" .) "MECHANISMS" (join "," .Values.sasl.mechanisms) "WAIT_SECONDS" ($values.waitSeconds | default 60) -}}
{{- $_ := set $env "SUPER_USERS" (and .Values.acls.enabled (join ";" .Values.acls.superUsers)) -}}
{{- $_ := set $env "VHOST" (((.Values.amqp).config).default_vhost | default "/") -}}
{{- range $name, $port := pick (include "castellan.amqpPorts" . | fromYaml) "mqtt" "stomp" -}}
{{- if not (or (has $name $values.skip) (has "amqp" $values.skip)) }}{{ $_ := set $env (print (upper $name) "_PORT") $port }}{{ end -}}
{{- end -}}
{{- $_ := set $env "REGISTRY_PORT" (and (.Values.schemaRegistry).enabled (not (has "schemaRegistry" $values.skip)) 8081) -}}
{{- $_ := set $env "ZOOKEEPER_IS_CLOSED" (not (or (include "castellan.kraft" .) (include "castellan.zookeeperPort" .))) -}}
{{- $pod := include "castellan.jobPod" (dict "root" . "role" "test" "values" $values "command" (list "smoke-test.sh") "env" $env "volumes" $volumes "skip" $values.skip) | fromYaml -}}
{{- /* With hook-succeeded, Helm would delete the pod before --logs reads it. */ -}}
{{- $hook := dict "annotations" (dict "helm.sh/hook" "test" "helm.sh/hook-delete-policy" "before-hook-creation") -}}
apiVersion: v1
kind: Pod
{{ merge $pod (dict "metadata" $hook) (include "castellan.metadata" (list . (print (include "castellan.fullname" .) "-test")) | fromYaml) | toYaml }}
{{- end }}
