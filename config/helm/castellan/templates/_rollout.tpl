{{/* Prints "true" if the pods get the token of rollout.yaml. */}}
{{- define "castellan.rolloutAccount" -}}
{{ if and (dig "rollout" "rbac" true .Values.AsMap) (int (include "castellan.stopWaitSeconds" .)) }}true{{ end }}
{{- end -}}

{{- define "castellan.stopWaitSeconds" -}}
{{ dig "rollout" "waitSeconds" 600 .Values.AsMap | int }}
{{- end -}}

{{- define "castellan.updateStrategy" -}}
{{- if (.Values.rollout).manual -}}
type: OnDelete
{{- else -}}
type: RollingUpdate
# Without this, a pod that is deleted out of turn would return with the old revision.
rollingUpdate: {partition: 0}
{{- end -}}
{{- end -}}

{{/* Prints "true" if this upgrade changes the protocol between the pods, so that a rollout cannot finish. */}}
{{- define "castellan.switchesSecurity" -}}
{{- $protocol := "INTERNAL:[A-Z_]+" -}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "castellan.fullname" .) -}}
{{- if ne (toJson .spec | regexFind $protocol) (include "castellan.managedBrokerConfig" $ | regexFind $protocol) }}true{{ end -}}
{{- end -}}
{{- end -}}

{{/* The pods of charts up to 0.4 stop without asking, so their upgrade must not begin while another pod is down. */}}
{{- define "castellan.validateRollout" -}}
{{- $name := include "castellan.fullname" . -}}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace $name -}}
{{- $replicas := min (dig "spec" "replicas" 0 $installed) (include "castellan.brokerCount" .) | int -}}
{{- $ready := dig "status" "readyReplicas" 0 $installed | int -}}
{{- if and $ready (lt $ready $replicas) (not (.Values.rollout).manual) (int (include "castellan.stopWaitSeconds" .)) -}}
{{- $down := "" -}}
{{- range $ordinal := until $replicas -}}
{{- $podName := printf "%s-%d" $name $ordinal -}}
{{- $pod := lookup "v1" "Pod" $.Release.Namespace $podName -}}
{{- $isReady := false -}}
{{- range dig "status" "conditions" list $pod }}{{ if eq .type "Ready" }}{{ $isReady = eq .status "True" }}{{ end }}{{ end -}}
{{- if not $isReady -}}
{{- $down = $podName -}}
{{- else if and $down (not (contains "castellan-rollout stop" (toJson $pod.spec.containers))) -}}
{{- fail (printf "%s is not ready, and %s would stop without waiting for it. Upgrade when it is ready. If the upgrade is its repair, add --set rollout.manual=true, and delete %s" $down $podName $down) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
