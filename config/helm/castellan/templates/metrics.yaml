{{- include "castellan.validateMetrics" . -}}
{{- if (.Values.metrics).enabled -}}
{{- $metrics := .Values.metrics -}}
{{- $name := include "castellan.fullname" . -}}
{{- /* The rules and the dashboard aggregate by job, so no two releases may share one. */ -}}
{{- $job := $metrics.jobName | default (printf "castellan/%s/%s" .Release.Namespace $name) -}}
apiVersion: v1
kind: Service
{{ include "castellan.metadata" (list . (print $name "-metrics")) }}
    castellan.io/metrics: {{ $name | quote }}
  {{- with ($metrics.service).annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  clusterIP: None
  # A pod must also be scraped while it recovers, has no quorum, or waits for its turn to stop.
  publishNotReadyAddresses: true
  selector:
    castellan.io/metrics: {{ $name | quote }}
  ports:
    - {name: http-metrics, port: {{ include "castellan.metricsPort" . }}, targetPort: metrics}
{{- if ($metrics.serviceMonitor).enabled }}
{{- $monitor := $metrics.serviceMonitor }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
{{ include "castellan.monitoringMetadata" (list . "" $monitor) }}
spec:
  namespaceSelector:
    matchNames: [{{ .Release.Namespace | quote }}]
  selector:
    matchLabels:
      castellan.io/metrics: {{ $name | quote }}
  endpoints:
    - port: http-metrics
      path: /metrics
      interval: {{ $monitor.interval | default "30s" }}
      {{- range $key := list "scrapeTimeout" "metricRelabelings" }}
      {{- with get $monitor $key }}
      {{- dict $key . | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
      relabelings:
        # A pod's address changes with each restart.
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
        {{- with $monitor.relabelings }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        - {action: replace, targetLabel: job, replacement: {{ $job | quote }}}
{{- end }}
{{- if ($metrics.prometheusRule).enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
{{ include "castellan.monitoringMetadata" (list . "" $metrics.prometheusRule) }}
spec:
  groups:
    {{- include "castellan.alertGroups" (list . $job) | nindent 4 }}
{{- end }}
{{- if ($metrics.dashboard).enabled }}
---
apiVersion: v1
kind: ConfigMap
{{ include "castellan.monitoringMetadata" (list . "-dashboard" (merge (deepCopy $metrics.dashboard) (dict "labels" (dict "grafana_dashboard" "1")))) }}
data:
  # Grafana's sidecar writes the keys of all namespaces into one directory.
  {{ .Release.Namespace }}.{{ $name }}.json: |
    {{ include "castellan.dashboard" (list . $job) }}
{{- end }}
{{- end }}
