{{/* The console's keys that follow from the chart's values, without "castellan.console.", as YAML. "console.config" cannot set them. */}}
{{- define "castellan.managedConsoleConfig" -}}
{{- $console := .Values.console -}}
{{- $service := printf "%s-console" (include "castellan.fullname" .) -}}
{{- $qualified := printf "%s.%s" $service .Release.Namespace -}}
{{- $hosts := list $service $qualified (print $qualified ".svc") (print $qualified ".svc." .Values.clusterDomain) ($console.ingress).hostname -}}
{{- $url := printf "%s://%s" (ternary "https" "http" .Values.tls.enabled) (include "castellan.serviceHost" .) -}}
listener: ":8048"
command.config: /etc/castellan/console/client.properties
# With it, every visitor would act as console.username.
allow.anonymous: false
login.mechanisms: {{ join "," .Values.sasl.mechanisms }}
allowed.hosts: {{ concat $hosts ($console.allowedHosts | default list) | compact | join "," | quote }}
read.only: {{ not (empty $console.readOnly) }}
history.dir: /var/lib/castellan/history
{{- if ($console.tls).enabled }}
ssl.keystore.type: PEM
ssl.keystore.location: /run/castellan/keystore.pem
{{- end }}
{{- with include "castellan.amqpPorts" . | fromYaml }}
amqp.url: {{ $url }}:{{ .management }}
{{- end }}
{{- if (.Values.schemaRegistry).enabled }}
schema.registry.url: {{ $url }}:8081
schema.registry.forward.login: true
{{- end }}
{{- end -}}

{{/* How the console reaches the clients' listener. The login, which only its background work uses, is completed by console.sh. */}}
{{- define "castellan.consoleClientConfig" -}}
{{- $console := .Values.console -}}
{{- $isScram := and $console.existingSecret (ne $console.existingSecret .Values.sasl.existingSecret) -}}
{{- $mechanism := "PLAIN" -}}
{{- if $isScram }}{{ $mechanism = ternary "SCRAM-SHA-512" "SCRAM-SHA-256" (has "SCRAM-SHA-512" .Values.sasl.mechanisms) }}{{ end -}}
{{- if and $console.username (not (has $mechanism .Values.sasl.mechanisms)) -}}
{{- fail (printf "console.username would log in with %s, which is not in sasl.mechanisms. Set console.existingSecret for a SCRAM user, or leave it empty for a PLAIN user" $mechanism) -}}
{{- end -}}
security.protocol={{ include "castellan.clientProtocol" . }}
sasl.mechanism={{ $mechanism }}
{{- with $console.username }}
config.providers=env
config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider
sasl.jaas.config=org.apache.kafka.common.security.{{ if $isScram }}scram.Scram{{ else }}plain.Plain{{ end }}LoginModule required username="{{ . }}" password="${env:JAAS_PASSWORD}";
{{- end }}
{{- if .Values.tls.enabled }}
{{- range $key, $url := pick (include "castellan.managedConsoleConfig" . | fromYaml) "amqp.url" "schema.registry.url" }}
{{ $key }}={{ $url }}
{{- end }}
{{- range list "ssl" "schema.registry.ssl" }}
{{ . }}.truststore.type=PEM
{{ . }}.truststore.location=/etc/castellan/tls/ca.crt
{{- if eq $.Values.tls.clientAuth "required" }}
{{ . }}.keystore.type=PEM
{{ . }}.keystore.location=/run/castellan/keystore.pem
{{- end }}
{{- end }}
{{- end }}
{{- end -}}

{{- define "castellan.validateConsole" -}}
{{- $console := .Values.console -}}
{{- $ingress := $console.ingress | default dict -}}
{{- if not .Values.sasl.enabled -}}
{{- fail "console.enabled is true, but sasl.enabled is false. The console's users log in with their Kafka passwords, so it would be open to everyone. Set sasl.enabled=true" -}}
{{- end -}}
{{- if and ($console.tls).enabled (not .Values.tls.enabled) -}}
{{- fail "console.tls.enabled is true, but tls.enabled is false, so there is no certificate. Set tls.enabled=true" -}}
{{- end -}}
{{- if and $console.existingSecret (not $console.username) -}}
{{- fail "console.existingSecret is set, but console.username is empty. Name the user, whose password is under that key of the Secret" -}}
{{- end -}}
{{- if eq (toString $console.username) "castellan-node" -}}
{{- fail "console.username is castellan-node, which is reserved for the nodes. Name another user" -}}
{{- end -}}
{{- if and $ingress.enabled (not $ingress.hostname) -}}
{{- fail "console.ingress.enabled is true, but console.ingress.hostname is empty. Set the name that browsers use" -}}
{{- end -}}
{{- if and $ingress.existingSecret (not (dig "tls" true $ingress)) -}}
{{- fail "console.ingress.existingSecret is set, but console.ingress.tls is false. Remove one of them" -}}
{{- end -}}
{{- $managed := include "castellan.managedConsoleConfig" . | fromYaml -}}
{{- range $key, $value := $console.config -}}
{{- if or (hasKey $managed (trimPrefix "castellan.console." $key)) (hasPrefix "castellan.console.ssl." $key) -}}
{{- fail (printf "console.config sets %s, which the chart manages. Remove it, and use the other values of console" $key) -}}
{{- end -}}
{{- if or (regexMatch "(password|webhook\\.url)$" $key) (regexMatch "://[^/]*@" (toString $value)) -}}
{{- fail (printf "console.config sets %s, which would be readable in the pod's manifest. Put it into console.configSecret" $key) -}}
{{- end -}}
{{- end -}}
{{- end -}}
