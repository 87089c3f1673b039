{{/* The name of a user's password file. A Job that starts late reads a later revision's list, where a position may be another user's. */}}
{{- define "castellan.passwordFile" -}}
user-{{ toJson . | sha256sum | trunc 16 }}
{{- end -}}

{{/* The file of "castellan provision". */}}
{{- define "castellan.provisioningFile" -}}
{{- $users := list -}}
{{- range .Values.provisioning.users -}}
{{- $users = append $users (set (pick . "name" "iterations") "passwordFile" (print "/etc/castellan/passwords/" (include "castellan.passwordFile" .))) -}}
{{- end -}}
{{- set (pick .Values.provisioning "topics" "acls") "users" $users | toPrettyJson -}}
{{- end -}}

{{- define "castellan.validateProvisioning" -}}
{{- $values := .Values.provisioning -}}
{{- range $list, $items := pick $values "topics" "users" -}}
{{- $seen := dict -}}
{{- range $items -}}
{{- $key := ternary (replace "." "_" .name) .name (eq $list "topics") -}}
{{- if eq (get $seen $key) .name -}}
{{- fail (printf "provisioning.%s has %s twice. Remove one" $list .name) -}}
{{- else if hasKey $seen $key -}}
{{- fail (printf "provisioning.topics has %s and %s, but Kafka takes a dot and an underscore for the same. Rename one" (get $seen $key) .name) -}}
{{- end -}}
{{- $_ := set $seen $key .name -}}
{{- end -}}
{{- end -}}
{{- $brokers := int (include "castellan.brokerCount" .) -}}
{{- range $index, $topic := $values.topics -}}
{{- if gt (int $topic.replicationFactor) $brokers -}}
{{- fail (printf "provisioning.topics[%d].replicationFactor of %s exceeds the number of brokers. Set at most %d" $index $topic.name $brokers) -}}
{{- end -}}
{{- range $key, $value := $topic.config -}}
{{- if and (kindIs "float64" $value) (ge $value 9007199254740992.0) -}}
{{- fail (printf "provisioning.topics[%d].config.%s is so large that Helm rounds it. Put it in quotes" $index $key) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- range $values.users -}}
{{- if not (and $.Values.sasl.enabled (without $.Values.sasl.mechanisms "PLAIN")) -}}
{{- fail "provisioning.users are SCRAM users, who could not log in. Set sasl.enabled=true, with a SCRAM mechanism in sasl.mechanisms" -}}
{{- else if or (eq .name "castellan-node") (hasPrefix "User:" .name) -}}
{{- fail (printf "provisioning.users has the name %s. castellan-node is reserved for the nodes, and only a principal starts with User:" .name) -}}
{{- end -}}
{{- end -}}
{{- range $index, $acl := $values.acls -}}
{{- if not $.Values.acls.enabled -}}
{{- fail "provisioning.acls is set, but acls.enabled is false, so the brokers would refuse them. Set acls.enabled=true" -}}
{{- else if not (or .topic .group .transactionalId .cluster) -}}
{{- fail (printf "provisioning.acls[%d] has no resource. Set topic, group, transactionalId or cluster" $index) -}}
{{- else if not (or .operations .producer .consumer) -}}
{{- fail (printf "provisioning.acls[%d] has no operation. Set operations, producer or consumer" $index) -}}
{{- else if or (and .producer (not .topic)) (and .consumer (not (and .topic .group))) -}}
{{- fail (printf "provisioning.acls[%d] lacks a resource. producer needs topic, and consumer needs topic and group" $index) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/*
Prints "true" if Helm must not wait for the Job, whose failure would fail or roll back a repair. That is so if pods are down and there is
nothing new to provision, or if the operator has to delete pods after the upgrade, as after a change of the listeners' security.
*/}}
{{- define "castellan.provisionsInBackground" -}}
{{- $name := include "castellan.fullname" . -}}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace $name -}}
{{- if not (dig "useHelmHooks" true .Values.provisioning) -}}
true
{{- else if $installed -}}
{{- $isDown := lt (dig "status" "readyReplicas" 0 $installed | int) (int $installed.spec.replicas) -}}
{{- $isSame := lookup "v1" "ConfigMap" .Release.Namespace (print $name "-jobs") | dig "data" "provisioning.json" "" | eq (include "castellan.provisioningFile" .) -}}
{{- if or (and $isDown $isSame) (include "castellan.switchesSecurity" .) (.Values.rollout).manual }}true{{ end -}}
{{- end -}}
{{- end -}}

{{- $values := .Values.provisioning | default dict -}}
{{- if and $values.enabled (or $values.topics $values.users $values.acls) -}}
{{- include "castellan.validateProvisioning" . -}}
{{- $background := include "castellan.provisionsInBackground" . -}}
{{- $wait := max ($values.waitSeconds | default 270) (ternary 0 3600 (empty $background)) -}}
{{- /* A missing Secret or key is optional, so that it fails the Job with the user's name instead of keeping its pod from starting. */ -}}
{{- $sources := list -}}
{{- range $values.users -}}
{{- $item := dict "key" (.passwordKey | default "password") "path" (include "castellan.passwordFile" .) -}}
{{- $sources = append $sources (dict "secret" (dict "name" .existingSecret "optional" true "items" (list $item))) -}}
{{- end -}}
{{- $volumes := ternary dict (dict "passwords" (dict "projected" (dict "sources" $sources))) (empty $sources) -}}
{{- $pod := include "castellan.jobPod" (dict "root" . "role" "provision" "values" $values "command" (list "provision.sh" $wait) "volumes" $volumes "skip" (list "amqp" "zookeeper")) -}}
{{- $suffix := "-provision" -}}
{{- if $background }}{{ $suffix = print $suffix "-" (print $pod (toJson $values) .Release.Revision | sha256sum | trunc 8) }}{{ end -}}
apiVersion: batch/v1
kind: Job
{{ include "castellan.metadata" (list . (include "castellan.shortName" (list . $suffix 63))) }}
  {{- if not $background }}
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-succeeded,hook-failed
  {{- end }}
spec:
  # The command retries by itself, so only a pod that was evicted or killed is replaced.
  backoffLimit: 3
  {{- if semverCompare ">=1.26-0" .Capabilities.KubeVersion.Version }}
  podFailurePolicy:
    rules:
      - {action: Ignore, onPodConditions: [{type: DisruptionTarget, status: "True"}]}
      - {action: FailJob, onExitCodes: {operator: In, values: [1, 2]}}
  {{- end }}
  {{- if not $background }}
  ttlSecondsAfterFinished: 3600
  {{- end }}
  template:
    {{- $pod | nindent 4 }}
{{- end }}
