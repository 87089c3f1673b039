{{- /* The console has a pod of its own, so that what faces browsers has neither the data nor the nodes' password. */ -}}
{{- $console := .Values.console | default dict -}}
{{- $ingress := $console.ingress | default dict -}}
{{- if $console.enabled -}}
{{- include "castellan.validateConsole" . -}}
{{- $name := printf "%s-console" (include "castellan.fullname" .) -}}
{{- $selector := dict "app.kubernetes.io/name" "castellan-console" "app.kubernetes.io/instance" .Release.Name -}}
{{- $scheme := ternary "http" "https" (empty ($console.tls).enabled) -}}
{{- $files := dict "console.sh" (.Files.Get "files/console.sh") "client.properties" (include "castellan.consoleClientConfig" .) -}}

{{- /* The pods' own names resolve while they are not ready, which is when the console is needed most. */ -}}
{{- $args := list "bash" "/etc/castellan/console/console.sh" (print "--bootstrap-server=" (include "castellan.internalServers" . | replace ":9093" ":9092")) -}}
{{- $volumes := dict "console" (dict "configMap" (dict "name" $name)) "history" (dict "mountPath" "/var/lib/castellan" "emptyDir" dict) -}}
{{- with $console.existingClaim -}}
{{- $_ := set $volumes "history" (dict "mountPath" "/var/lib/castellan" "persistentVolumeClaim" (dict "claimName" .)) -}}
{{- end -}}
{{- if or ($console.tls).enabled (eq .Values.tls.clientAuth "required") -}}
{{- $_ := set $volumes "tls" (dict "secret" (dict "secretName" (include "castellan.tlsSecret" .))) -}}
{{- end -}}
{{- with $console.username -}}
{{- $secret := $console.existingSecret | default $.Values.sasl.existingSecret -}}
{{- $key := . -}}
{{- range ($.Values.provisioning).users -}}
{{- if and (eq .name $console.username) (eq .existingSecret ($console.existingSecret | default "")) }}{{ $key = .passwordKey | default "password" }}{{ end -}}
{{- end -}}
{{- $_ := set $volumes "user" (dict "secret" (dict "secretName" $secret "items" (list (dict "key" $key "path" "password")))) -}}
{{- end -}}
{{- with $console.configSecret -}}
{{- $_ := set $volumes "config" (dict "secret" (dict "secretName" .)) -}}
{{- $args = append $args "--config=/etc/castellan/config/console.properties" -}}
{{- end -}}
{{- range $key, $value := $console.config -}}
{{- $args = append $args (printf "--override=%s=%s" $key (include "castellan.configValue" $value | replace "$" "$$")) -}}
{{- end -}}
{{- range $key, $value := include "castellan.managedConsoleConfig" . | fromYaml -}}
{{- $args = append $args (printf "--override=castellan.console.%s=%v" $key $value) -}}
{{- end -}}

{{- $container := dict "args" $args "ports" (list (dict "name" "console" "containerPort" 8048)) -}}
{{- $_ := set $container "env" (list (dict "name" "CASTELLAN_OPTS" "value" (print "-Dsun.net.inetaddr.ttl=5 -Dsun.net.inetaddr.negative.ttl=1 -XX:MaxRAMPercentage=50 " ($console.jvmOptions | default "") | trim))) -}}
{{- $_ := set $container "resources" ($console.resources | default (fromYaml "{requests: {cpu: 50m, memory: 512Mi}, limits: {memory: 512Mi}}")) -}}
{{- /* The check needs no login, and does not depend on the brokers. */ -}}
{{- $check := dict "path" "/health/live" "port" "console" "scheme" (upper $scheme) -}}
{{- range $probe, $failures := dict "startupProbe" 60 "readinessProbe" 3 "livenessProbe" 12 -}}
{{- $_ := set $container $probe (dict "httpGet" $check "periodSeconds" 5 "timeoutSeconds" 5 "failureThreshold" $failures) -}}
{{- end -}}
{{- $pod := set (pick $console "nodeSelector" "tolerations" "affinity" "serviceAccountName") "restartPolicy" "Always" -}}
{{- $metadata := dict "annotations" (merge (dict "checksum/config" (toJson $files | sha256sum)) ($console.podAnnotations | default dict)) -}}
apiVersion: v1
kind: ConfigMap
{{ include "castellan.metadata" (list . $name) }}
data:
  {{- toYaml $files | nindent 2 }}
---
apiVersion: apps/v1
kind: Deployment
{{ include "castellan.metadata" (list . $name) }}
spec:
  # Sessions are in memory, and the history has one writer.
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels:
      {{- toYaml $selector | nindent 6 }}
  template:
    {{- include "castellan.clientPod" (dict "root" . "role" "console" "container" $container "pod" $pod "metadata" $metadata "volumes" $volumes) | nindent 4 }}
---
apiVersion: v1
kind: Service
{{ include "castellan.metadata" (list . $name) }}
  {{- with ($console.service).annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ ($console.service).type | default "ClusterIP" }}
  selector:
    {{- toYaml $selector | nindent 4 }}
  ports:
    - {name: {{ $scheme }}, port: 8048, targetPort: console}
{{- if $ingress.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
{{ include "castellan.metadata" (list . $name) }}
  {{- with $ingress.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- with $ingress.ingressClassName }}
  ingressClassName: {{ . | quote }}
  {{- end }}
  {{- if dig "tls" true $ingress }}
  tls:
    - hosts: [{{ $ingress.hostname | quote }}]
      secretName: {{ $ingress.existingSecret | default (print $ingress.hostname "-tls") | quote }}
  {{- end }}
  rules:
    - host: {{ $ingress.hostname | quote }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service: {name: {{ $name }}, port: {number: 8048}}
{{- end }}
{{- else if $ingress.enabled -}}
{{- fail "console.ingress.enabled is true, but console.enabled is false. Set both to the same value" -}}
{{- end }}
