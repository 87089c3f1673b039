{{- $name := include "castellan.fullname" . -}}
# The address that clients bootstrap from.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "castellan.labels" . | nindent 4 }}
spec:
  selector:
    {{- include "castellan.selectorLabels" . | nindent 4 }}
  ports:
    - {name: tcp-kafka, port: 9092, targetPort: kafka}
    {{- with include "castellan.zookeeperPort" . }}
    - {name: tcp-zookeeper, port: {{ . }}, targetPort: zookeeper}
    {{- end }}
    {{- range $port, $number := include "castellan.amqpPorts" . | fromYaml }}
    - {name: tcp-{{ $port }}, port: {{ $number }}, targetPort: {{ $port }}}
    {{- end }}
    {{- if (.Values.schemaRegistry).enabled }}
    - {name: tcp-registry, port: 8081, targetPort: registry}
    {{- end }}
{{- include "castellan.forEachSet" (list . "castellan.headlessService") -}}

{{- define "castellan.headlessService" -}}
---
# Gives each pod its DNS name.
apiVersion: v1
kind: Service
{{ include "castellan.metadata" (list . (print .Set.name "-headless")) }}
spec:
  clusterIP: None
  # The members have to find each other, and the brokers to replicate, before they can be ready.
  publishNotReadyAddresses: true
  selector:
    {{- include "castellan.selectorLabels" . | nindent 4 }}
  ports:
    {{- if not .Controller }}
    - {name: tcp-kafka, port: 9092, targetPort: kafka}
    - {name: tcp-kafka-internal, port: 9093, targetPort: kafka-internal}
    {{- end }}
    {{- with include "castellan.zookeeperPort" . }}
    - {name: tcp-zookeeper, port: {{ . }}, targetPort: zookeeper}
    {{- end }}
    {{- if include "castellan.hasController" . }}
    - {name: tcp-controller, port: 9095, targetPort: controller}
    {{- else if not (include "castellan.kraft" .) }}
    - {name: tcp-quorum, port: 2888, targetPort: quorum}
    - {name: tcp-election, port: 3888, targetPort: election}
    {{- end }}
{{- end }}
