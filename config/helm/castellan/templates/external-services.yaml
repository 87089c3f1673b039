{{- $name := include "castellan.fullname" . -}}
{{- $external := .Values.external -}}
{{- if $external.enabled }}
{{- range $ordinal := until (int (include "castellan.brokerCount" .)) }}
{{- $pod := list $ $ordinal }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-{{ $ordinal }}-external
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "castellan.labels" $ | nindent 4 }}
  {{- with $external.annotations }}
  annotations:
    {{- range $key, $value := . }}
    {{ $key | quote }}: {{ $value | replace "{host}" (include "castellan.externalHost" $pod) | quote }}
    {{- end }}
  {{- end }}
spec:
  type: {{ $external.type }}
  # Clients choose a broker from Kafka's metadata. They must reach it while it hands over its partitions, and without a quorum.
  publishNotReadyAddresses: true
  selector:
    {{- include "castellan.selectorLabels" $ | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ $name }}-{{ $ordinal }}
  {{- if and (eq $external.type "LoadBalancer") (lt $ordinal (len $external.loadBalancerIPs)) }}
  loadBalancerIP: {{ index $external.loadBalancerIPs $ordinal | quote }}
  {{- end }}
  {{- with $external.loadBalancerSourceRanges }}
  loadBalancerSourceRanges:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  ports:
    - name: tcp-kafka
      port: {{ int $external.port }}
      targetPort: kafka-external
      {{- if eq $external.type "NodePort" }}
      nodePort: {{ include "castellan.externalPort" $pod }}
      {{- end }}
{{- end }}
{{- end }}
