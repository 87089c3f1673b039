{{/* Selects the release's pods of some roles. An umbrella chart's other pods have the same instance. Takes a list of the root context and the roles. */}}
{{- define "castellan.roleSelector" -}}
{{- $names := list -}}
{{- range last . }}{{ $names = append $names (ternary "castellan" (print "castellan-" .) (eq . "broker")) }}{{ end -}}
podSelector:
  matchLabels:
    app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
  matchExpressions:
    - {key: app.kubernetes.io/name, operator: In, values: [{{ join ", " $names }}]}
{{- end -}}

{{/* A rule that admits some peers, or everyone if there are none. Takes a list of the ports and the peers. */}}
{{- define "castellan.ingressRule" -}}
- ports:
    {{- range first . }}
    - {protocol: TCP, port: {{ . }}}
    {{- end }}
  {{- with last . }}
  from:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end -}}

{{- $policy := .Values.networkPolicy | default dict -}}
{{- if $policy.enabled -}}
{{- $name := include "castellan.fullname" . -}}
{{- $servers := list "broker" "controller" -}}
{{- /* A hook runs under the previous revision's policy, so the list does not depend on which features are on. */ -}}
{{- $trusted := concat $servers (list "is-drained" "provision" "backup" "restore" "test" "resize") -}}
{{- $anyEgress := dig "allowExternalEgress" true $policy -}}
{{- if and $anyEgress (or $policy.extraEgress ($policy.apiServer).to) -}}
{{- fail "networkPolicy.extraEgress or networkPolicy.apiServer.to is set, but egress is not restricted. Set networkPolicy.allowExternalEgress=false" -}}
{{- end -}}

{{- $clientPorts := concat (list 9092 (include "castellan.zookeeperPort" .)) (include "castellan.amqpPorts" . | fromYaml | values | sortAlpha) | compact -}}
{{- if (.Values.schemaRegistry).enabled }}{{ $clientPorts = append $clientPorts 8081 }}{{ end -}}
{{- $clients := ($policy.clients).from | default list -}}
{{- if or $clients (not (dig "allowExternal" true $policy)) -}}
{{- $clients = append $clients (dict "podSelector" (dict "matchLabels" (dict (print $name "-client") "true"))) -}}
{{- $clients = append $clients (include "castellan.roleSelector" (list . (list "console")) | fromYaml) -}}
{{- end -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "castellan.metadata" (list . $name) }}
spec:
  {{- include "castellan.roleSelector" (list . $servers) | nindent 2 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - {{ include "castellan.roleSelector" (list . $trusted) | indent 10 | trim }}
    {{- include "castellan.ingressRule" (list $clientPorts $clients) | nindent 4 }}
    {{- if .Values.external.enabled }}
    {{- include "castellan.ingressRule" (list (list 9094) ($policy.external).from) | nindent 4 }}
    {{- end }}
    {{- with include "castellan.metricsPort" . }}
    {{- include "castellan.ingressRule" (list (list .) ($policy.metrics).from) | nindent 4 }}
    {{- end }}
    {{- with $policy.extraIngress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- if (.Values.console).enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "castellan.metadata" (list . (print $name "-console")) }}
spec:
  {{- include "castellan.roleSelector" (list . (list "console")) | nindent 2 }}
  policyTypes: [Ingress]
  ingress:
    {{- include "castellan.ingressRule" (list (list 8048) ($policy.console).from) | nindent 4 }}
{{- end }}
{{- if not $anyEgress }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "castellan.metadata" (list . (print $name "-egress")) }}
spec:
  {{- include "castellan.roleSelector" (list . (append $trusted "console")) | nindent 2 }}
  policyTypes: [Egress]
  egress:
    - to:
        - {{ include "castellan.roleSelector" (list . $servers) | indent 10 | trim }}
    # DNS may be a cache on the node, which no selector matches. OpenShift's listens on 5353.
    - ports:
        {{- range list 53 5353 }}
        - {protocol: UDP, port: {{ . }}}
        - {protocol: TCP, port: {{ . }}}
        {{- end }}
    # A pod asks the API server before it stops.
    - ports:
        {{- range ($policy.apiServer).ports | default (list 443 6443 8443) }}
        - {protocol: TCP, port: {{ . }}}
        {{- end }}
      {{- with ($policy.apiServer).to }}
      to:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- with $policy.extraEgress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
{{- else -}}
{{- range $key, $values := pick $policy "clients" "external" "metrics" "console" -}}
{{- if $values.from -}}
{{- fail (printf "networkPolicy.%s.from is set, but networkPolicy.enabled is false, so everyone could connect. Set networkPolicy.enabled=true, or remove it" $key) -}}
{{- end -}}
{{- end -}}
{{- range $key, $allowed := pick $policy "allowExternal" "allowExternalEgress" -}}
{{- if not $allowed -}}
{{- fail (printf "networkPolicy.%s is false, but networkPolicy.enabled is false too, so nothing would be restricted. Set one of them to true" $key) -}}
{{- end -}}
{{- end -}}
{{- end }}
