{{/* The port on which every broker and controller serves /metrics, or nothing. */}}
{{- define "castellan.metricsPort" -}}
{{ if (.Values.metrics).enabled }}{{ .Values.metrics.port | default 9404 | int }}{{ end }}
{{- end -}}

{{/*
The metadata of an object that the monitoring stack finds by its namespace and labels. Takes a list of the root context, a suffix for
the name, and the object's values.
*/}}
{{- define "castellan.monitoringMetadata" -}}
{{- $root := first . -}}
{{- $values := last . -}}
{{- $namespace := $values.namespace | default $root.Release.Namespace -}}
metadata:
  {{- /* Releases of the same name may share another namespace. */}}
  name: {{ if ne $namespace $root.Release.Namespace }}{{ $root.Release.Namespace }}-{{ end }}{{ include "castellan.fullname" $root }}{{ index . 1 }}
  namespace: {{ $namespace | quote }}
  labels:
    {{- mergeOverwrite (include "castellan.labels" $root | fromYaml) ($values.labels | default dict) | toYaml | nindent 4 }}
  {{- with $values.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end -}}

{{/* A pod that is pending or gone is no target, so CastellanDown misses it. Takes a list of the root context and the job. */}}
{{- define "castellan.podAlerts" -}}
{{- $pods := 0 -}}
{{- range include "castellan.statefulSets" (first .) | fromYaml }}{{ $pods = add $pods . }}{{ end -}}
name: castellan-kubernetes
rules:
  - alert: CastellanPodsMissing
    expr: (count by (job) (up{job="{{ last . }}"}) or 0 * absent(up{job="{{ last . }}"})) < {{ $pods }}
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: Prometheus finds {{ "{{ $value }}" }} of the {{ $pods }} pods of {{ last . }}.
      description: Look for a pending pod with kubectl get pods. If all are running, check that Prometheus selects the ServiceMonitor.
{{- end -}}

{{/* The groups of alerts.yml for one job, as YAML. Takes a list of the root context and the job. */}}
{{- define "castellan.alertGroups" -}}
{{- $root := first . -}}
{{- $values := $root.Values.metrics.prometheusRule -}}
{{- $matcher := printf "job=%q" (last .) -}}
{{- $groups := ($root.Files.Get "files/alerts.yml" | fromYaml).groups -}}
{{- range $groups }}{{ range .rules -}}
{{- $expr := replace `job=~"castellan.*"` $matcher .expr -}}
{{- /* Every rule's result has the label job. Other releases, and Strimzi's clusters, have metrics of the same names. */ -}}
{{- $_ := set . "expr" (ternary $expr (printf "(%s) and on (job) up{%s}" $expr $matcher) (contains $matcher $expr)) -}}
{{- end }}{{ end -}}
{{- $groups = append $groups (include "castellan.podAlerts" . | fromYaml) -}}

{{- $unknown := $values.disabledAlerts | default list -}}
{{- range $groups -}}
{{- $rules := list -}}
{{- range .rules -}}
{{- if has .alert $unknown -}}
{{- $unknown = without $unknown .alert -}}
{{- else -}}
{{- /* An AlertmanagerConfig routes by namespace, which the rules' sums drop. */ -}}
{{- $rules = append $rules (set . "labels" (mergeOverwrite (dict "namespace" $root.Release.Namespace) .labels ($values.alertLabels | default dict))) -}}
{{- end -}}
{{- end -}}
{{- $_ := set . "rules" $rules -}}
{{- end -}}
{{- with $unknown -}}
{{- fail (printf "metrics.prometheusRule.disabledAlerts has %s, which is not an alert of the chart's files/alerts.yml" (first .)) -}}
{{- end -}}
{{- concat $groups ($values.groups | default list) | toYaml -}}
{{- end -}}

{{/* The dashboard of one job, as JSON. Takes a list of the root context and the job. */}}
{{- define "castellan.dashboard" -}}
{{- $release := printf "%s/%s" (first .).Release.Namespace (include "castellan.fullname" (first .)) -}}
{{- $dashboard := (first .).Files.Get "files/grafana-dashboard.json" | mustFromJson -}}
{{- $variables := list -}}
{{- range $dashboard.templating.list -}}
{{- $variables = append $variables (ternary (dict "name" "job" "type" "constant" "hide" 2 "query" (last $)) . (eq .name "job")) -}}
{{- end -}}
{{- $_ := set $dashboard.templating "list" $variables -}}
{{- $_ := set $dashboard "title" (print "Castellan " $release) -}}
{{- set $dashboard "uid" (print "castellan-" (sha256sum $release | trunc 12)) | toJson -}}
{{- end -}}

{{- define "castellan.validateMetrics" -}}
{{- $metrics := .Values.metrics | default dict -}}
{{- range $key, $values := pick $metrics "serviceMonitor" "prometheusRule" "dashboard" -}}
{{- if and $values.enabled (not $metrics.enabled) -}}
{{- fail (printf "metrics.%s.enabled is true, but metrics.enabled is false. Set metrics.enabled=true" $key) -}}
{{- end -}}
{{- if and $values.enabled (not ($metrics.serviceMonitor).enabled) (not $metrics.jobName) -}}
{{- fail (printf "metrics.%s.enabled is true, but the job that scrapes the pods is unknown. Set metrics.serviceMonitor.enabled=true, or name yours in metrics.jobName" $key) -}}
{{- end -}}
{{- end -}}
{{- with include "castellan.metricsPort" . -}}
{{- if or (has (atoi .) (list 2181 2281 2888 3888 5671 5672 8081 9092 9093 9094 9095 15671 15672 25672)) (has . (include "castellan.amqpPorts" $ | fromYaml | values | toStrings)) (regexMatch (printf `[=:]%s\b` .) $.Values.jvmOptions) -}}
{{- fail (printf "metrics.port is %s, which the servers or jvmOptions use. Choose another" .) -}}
{{- end -}}
{{- if regexMatch "(?i)castellan.console.(listener|ui.enabled|ssl|alert)" (toJson (list $.Values.zookeeper.config $.Values.extraEnv ($.Values.controller).extraEnv)) -}}
{{- fail "metrics.enabled uses the pods' console listener, which extraEnv or zookeeper.config configures too. Remove the console's settings there, and use console.enabled" -}}
{{- end -}}
{{- end -}}
{{- $seconds := dict "interval" 30 "scrapeTimeout" 0 -}}
{{- range $key, $text := pick ($metrics.serviceMonitor | default dict) "interval" "scrapeTimeout" -}}
{{- if $text }}{{ $_ := set $seconds $key (mul (trimAll "sm" $text) (ternary 60 1 (hasSuffix "m" $text))) }}{{ end -}}
{{- end -}}
{{- if gt $seconds.scrapeTimeout $seconds.interval -}}
{{- fail "metrics.serviceMonitor.scrapeTimeout is longer than the interval, so Prometheus would scrape nothing. Shorten it" -}}
{{- end -}}
{{- end -}}
