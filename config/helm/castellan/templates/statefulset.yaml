{{- include "castellan.validate" . -}}
{{- include "castellan.validateRollout" . -}}
{{- include "castellan.validateControllers" . -}}
{{- include "castellan.forEachSet" (list . "castellan.statefulSet") -}}

{{- define "castellan.statefulSet" -}}
{{- $wait := int (include "castellan.stopWaitSeconds" .) -}}
{{- $shutdown := int .Values.terminationGracePeriodSeconds -}}
{{- $name := include "castellan.fullname" . -}}
{{- $secured := include "castellan.secured" . -}}
{{- $metadata := include "castellan.metadataVolume" . -}}
{{- $claims := include "castellan.volumes" . | fromYaml -}}
{{- $secrets := dict -}}
{{- if $secured }}{{ $_ := set $secrets "cluster" (include "castellan.clusterSecret" .) }}{{ end -}}
{{- with include "castellan.tlsSecret" . }}{{ $_ := set $secrets "tls" . }}{{ end -}}
{{- with .Values.sasl.existingSecret }}{{ $_ := set $secrets "kafka-users" . }}{{ end -}}
{{- with .Values.zookeeper.existingSecret }}{{ $_ := set $secrets "zookeeper-users" . }}{{ end -}}
---
apiVersion: apps/v1
kind: StatefulSet
{{ include "castellan.metadata" (list . .Set.name) }}
  {{- with $claims }}
  # The next upgrade compares its sizes with these.
  annotations:
    {{- range $volume, $claim := . }}
    castellan.io/{{ $volume }}-size: {{ $claim.size | quote }}
    {{- end }}
  {{- end }}
spec:
  replicas: {{ .Set.replicas }}
  serviceName: {{ .Set.name }}-headless
  # A pod is ready only with a quorum, so the first pod must not be ready before the second is created.
  podManagementPolicy: Parallel
  updateStrategy:
    {{- include "castellan.updateStrategy" . | nindent 4 }}
  minReadySeconds: {{ int .Values.minReadySeconds }}
  selector:
    matchLabels:
      {{- include "castellan.setSelector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "castellan.labels" . | nindent 8 }}
        {{- include "castellan.quorumLabel" . | nindent 8 }}
        {{- if include "castellan.metricsPort" . }}
        castellan.io/metrics: {{ $name | quote }}
        {{- end }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- /* Argo CD takes a pod with the release's label for its own whenever the StatefulSet is missing. */}}
      {{- $annotations := merge (deepCopy .Values.podAnnotations) (dict "argocd.argoproj.io/sync-options" "Prune=false") }}
      {{- $_ := set $annotations "checksum/start-script" (.Files.Get "files/start.sh" | sha256sum) }}
      {{- if include "castellan.amqpPorts" . }}
      {{- $_ := set $annotations "checksum/amqp" (include "castellan.amqpFiles" . | sha256sum) }}
      {{- end }}
      annotations:
        {{- toYaml $annotations | nindent 8 }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ add $wait $shutdown }}
      {{- range $key := list "imagePullSecrets" "nodeSelector" "priorityClassName" "serviceAccountName" "tolerations" "topologySpreadConstraints" "affinity" }}
      {{- with get $.Values $key }}
      {{- dict $key . | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
      {{- if and (.Values.zones).enabled (not .Values.topologySpreadConstraints) }}
      topologySpreadConstraints:
        # An even spread of all pods could still put most voters in one zone.
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchExpressions:
              - key: statefulset.kubernetes.io/pod-name
                operator: In
                values:
                  {{- range until (int .Values.replicaCount) }}
                  - {{ $.Set.name }}-{{ . }}
                  {{- end }}
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "castellan.selectorLabels" . | nindent 14 }}
      {{- end }}
      {{- if not .Values.affinity }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    {{- include "castellan.selectorLabels" . | nindent 20 }}
      {{- end }}
      securityContext:
        {{- toYaml .Values.podSecurityContext | nindent 8 }}
      containers:
        - name: castellan
          image: {{ include "castellan.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [bash, /etc/castellan/chart/start.sh]
          env:
            {{- include "castellan.env" . | nindent 12 }}
          ports:
            {{- if not .Controller }}
            - {name: kafka, containerPort: 9092}
            - {name: kafka-internal, containerPort: 9093}
            {{- end }}
            {{- if .Values.external.enabled }}
            - {name: kafka-external, containerPort: 9094}
            {{- end }}
            {{- with include "castellan.zookeeperPort" . }}
            - {name: zookeeper, containerPort: {{ . }}}
            {{- end }}
            {{- if include "castellan.hasController" . }}
            - {name: controller, containerPort: 9095}
            {{- else if not (include "castellan.kraft" .) }}
            - {name: quorum, containerPort: 2888}
            - {name: election, containerPort: 3888}
            {{- end }}
            {{- range $port, $number := include "castellan.amqpPorts" . | fromYaml }}
            - {name: {{ $port }}, containerPort: {{ $number }}}
            {{- end }}
            {{- if (.Values.schemaRegistry).enabled }}
            - {name: registry, containerPort: 8081}
            {{- end }}
            {{- with include "castellan.metricsPort" . }}
            - {name: metrics, containerPort: {{ . }}}
            {{- end }}
          # Rolling updates and the disruption budget stop the next pod when this passes, so it waits for the ISRs.
          readinessProbe:
            exec:
              command: [castellan-health, in-sync]
            periodSeconds: 5
            timeoutSeconds: 10
            failureThreshold: 3
          # Passes while the server waits for a quorum or recovers its logs, so no startup probe has to limit that time.
          livenessProbe:
            exec:
              command: [castellan-health, live]
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
            terminationGracePeriodSeconds: {{ $shutdown }}
          {{- if $wait }}
          lifecycle:
            preStop:
              exec:
                # Process 1's output is the pod's log.
                command: [bash, -c, "exec &>/proc/1/fd/1; exec castellan-rollout stop {{ $wait }} {{ $shutdown }}"]
          {{- end }}
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            {{- toYaml .Values.securityContext | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/castellan}
            - {name: {{ $metadata }}, mountPath: /var/lib/{{ $metadata }}}
            - {name: tmp, mountPath: /tmp}
            - {name: chart, mountPath: /etc/castellan/chart, readOnly: true}
            {{- if include "castellan.rolloutAccount" . }}
            - {name: rollout, mountPath: /etc/castellan/rollout, readOnly: true}
            {{- end }}
            {{- if include "castellan.amqpPorts" . }}
            - {name: amqp, mountPath: /etc/rabbitmq, readOnly: true}
            {{- end }}
            {{- if $secured }}
            - {name: credentials, mountPath: /run/castellan}
            {{- end }}
            {{- range $volume, $secret := $secrets }}
            - {name: {{ $volume }}, mountPath: /etc/castellan/{{ $volume }}, readOnly: true}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: tmp
          emptyDir: {}
        {{- range list "data" $metadata }}
        {{- if not (hasKey $claims .) }}
        - name: {{ . }}
          emptyDir: {}
        {{- end }}
        {{- end }}
        - name: chart
          configMap:
            name: {{ $name }}-start
        {{- if include "castellan.rolloutAccount" . }}
        - name: rollout
          secret: {secretName: {{ $name }}-rollout, optional: true}
        {{- end }}
        {{- if include "castellan.amqpPorts" . }}
        - name: amqp
          configMap:
            name: {{ $name }}-amqp
        {{- end }}
        {{- if $secured }}
        - name: credentials
          emptyDir: {medium: Memory, sizeLimit: 4Mi}
        {{- end }}
        {{- range $volume, $secret := $secrets }}
        - name: {{ $volume }}
          secret:
            secretName: {{ $secret | quote }}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  {{- if $claims }}
  volumeClaimTemplates:
    {{- range $volume, $claim := $claims }}
    - metadata:
        name: {{ $volume }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $.Values.persistence.storageClass }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ $claim.initial | quote }}
    {{- end }}
  {{- end }}
{{- end }}
