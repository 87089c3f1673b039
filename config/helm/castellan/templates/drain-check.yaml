{{- /*
Fails an upgrade or a rollback that would remove a broker with replicas. A hook runs before the release changes, so the ConfigMap that it
mounts still has the installed number of brokers. "lookup" cannot tell that: Argo CD has none, and a rollback does not render again.
*/ -}}
{{- $name := include "castellan.fullname" . -}}
{{- $brokers := int (include "castellan.brokerCount" .) -}}
{{- $installed := lookup "v1" "ConfigMap" .Release.Namespace (print $name "-start") | dig "data" "broker-count" 0 | int -}}
{{- $keepsBrokers := and (lookup "apps/v1" "StatefulSet" .Release.Namespace $name) (le $installed $brokers) -}}
{{- $servers := list -}}
{{- range until (int .Values.replicaCount) -}}
{{- $servers = append $servers (printf "%s-%d.%s:9093" $name . (include "castellan.podDomain" $)) -}}
{{- end -}}
{{- $secrets := dict -}}
{{- if include "castellan.secured" . }}{{ $_ := set $secrets "cluster" (include "castellan.clusterSecret" .) }}{{ end -}}
{{- with .Values.tls.existingSecret }}{{ $_ := set $secrets "tls" . }}{{ end -}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-is-drained
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "castellan.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: {{ if not $keepsBrokers }}pre-upgrade,{{ end }}pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 280
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      labels:
        # The Services and the disruption budget must not select this pod.
        app.kubernetes.io/name: castellan-is-drained
        app.kubernetes.io/instance: {{ .Release.Name | quote }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- range $key := list "imagePullSecrets" "nodeSelector" "priorityClassName" "serviceAccountName" "tolerations" }}
      {{- with get $.Values $key }}
      {{- dict $key . | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
      securityContext:
        {{- toYaml .Values.podSecurityContext | nindent 8 }}
      containers:
        - name: check
          image: {{ include "castellan.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - bash
            - -c
            - test ! -e /etc/castellan/chart/broker-count || exec bash /etc/castellan/chart/start.sh check-drained {{ $brokers }} {{ join "," $servers }}
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            requests: {cpu: 100m, memory: 256Mi}
            limits: {cpu: 1, memory: 1Gi}
          securityContext:
            {{- toYaml .Values.securityContext | nindent 12 }}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            - {name: credentials, mountPath: /run/castellan}
            - {name: chart, mountPath: /etc/castellan/chart, readOnly: true}
            {{- range $volume, $secret := $secrets }}
            - {name: {{ $volume }}, mountPath: /etc/castellan/{{ $volume }}, readOnly: true}
            {{- end }}
      volumes:
        - name: tmp
          emptyDir: {}
        - name: credentials
          emptyDir: {medium: Memory, sizeLimit: 4Mi}
        # Argo CD also runs the hook before the installation, when these do not exist.
        - name: chart
          configMap: {name: {{ $name }}-start, optional: true}
        {{- range $volume, $secret := $secrets }}
        - name: {{ $volume }}
          secret: {secretName: {{ $secret | quote }}, optional: true}
        {{- end }}
