{{- $values := .Values.backup | default dict -}}
{{- if $values.enabled -}}
{{- $s3 := $values.s3 | default dict -}}
{{- $persistence := $values.persistence | default dict -}}
{{- $claim := $persistence.existingClaim | default (print (include "castellan.fullname" .) "-backup") -}}
{{- $prefix := $values.prefix | default "castellan" -}}

{{- if and $s3.bucket (or $persistence.existingClaim $persistence.storageClass) -}}
{{- fail "backup.s3.bucket and backup.persistence are both set, but backups go to one place. Remove one of them" -}}
{{- end -}}
{{- range $key, $value := $s3 -}}
{{- if and $value (not $s3.bucket) }}{{ fail (printf "backup.s3.%s is set, but backup.s3.bucket is empty. Name the bucket" $key) }}{{ end -}}
{{- end -}}
{{- $fields := regexSplit " +" (regexReplaceAll "/[0-9]+|^@.*" ($values.schedule | default "") "") -1 -}}
{{- range $index, $field := $fields -}}
{{- $least := index (list 0 0 1 1 0) $index -}}
{{- $most := index (list 59 23 31 12 6) $index -}}
{{- range regexFindAll "[0-9]+" $field -1 -}}
{{- if or (lt (atoi .) $least) (gt (atoi .) $most) -}}
{{- fail (printf "backup.schedule has %s in field %d, which takes %d to %d" . (add1 $index) $least $most) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- range $key, $arguments := dict "extraArgs" $values.extraArgs "restore.extraArgs" ($values.restore).extraArgs -}}
{{- range $arguments -}}
{{- if regexMatch "^--[a-z-]+ " (toString .) -}}
{{- fail (printf "backup.%s has %q as one argument. List the option and its value separately" $key .) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- $store := list -}}
{{- with $s3.endpoint }}{{ $store = append $store (print "s3.endpoint.url=" .) }}{{ end -}}
{{- with $s3.region }}{{ $store = append $store (print "s3.region=" .) }}{{ end -}}
{{- if $s3.pathStyle }}{{ $store = append $store "s3.path.style.access.enabled=true" }}{{ end -}}
{{- $env := dict "STORE_PROPERTIES" (join "\n" $store) "KEEP_LAST" (dig "keepLast" 7 $values) "KEEP_WITHIN" $values.keepWithin -}}
{{- $claimVolume := dict "mountPath" "/backups" "persistentVolumeClaim" (dict "claimName" $claim) -}}
{{- $volumes := ternary (dict "backups" $claimVolume) dict (empty $s3.bucket) -}}
{{- with ($values.encryption).existingSecret -}}
{{- $_ := set $volumes "encryption" (dict "secret" (dict "secretName" .)) -}}
{{- end -}}
{{- $pod := dict "root" . "values" $values "env" $env "volumes" $volumes -}}
{{- with $s3.existingSecret }}{{ $_ := set $pod "envFrom" (list (dict "secretRef" (dict "name" .))) }}{{ end -}}

{{- range $role, $own := dict "backup" $values "restore" ($values.restore | default dict) }}
{{- $_ := set $env "LOCATION" (printf "%s/%s" (ternary "/backups" (print "s3://" $s3.bucket) (empty $s3.bucket)) ($own.prefix | default $prefix)) }}
{{- $_ := set $pod "role" $role }}
{{- $_ := set $pod "skip" (concat ($values.skip | default list) ($own.skip | default list)) }}
{{- $_ := set $pod "command" (concat (list "backup.sh" $role) ($own.extraArgs | default list)) }}
---
apiVersion: batch/v1
kind: CronJob
{{ include "castellan.metadata" (list $ (include "castellan.shortName" (list $ (print "-" $role) 52))) }}
{{- if eq $role "backup" }}
spec:
  schedule: {{ $values.schedule | default "0 2 * * *" | quote }}
  {{- with $values.timeZone }}
  timeZone: {{ . | quote }}
  {{- end }}
  suspend: {{ $values.suspend | default false }}
  concurrencyPolicy: Forbid
  failedJobsHistoryLimit: 3
  jobTemplate:
    spec:
      backoffLimit: {{ dig "backoffLimit" 2 $values | int }}
      activeDeadlineSeconds: {{ $values.activeDeadlineSeconds | default 86400 | int }}
{{- else }}
  annotations:
    argocd.argoproj.io/ignore-healthcheck: "true"
spec:
  # Only a template for "kubectl create job --from". A hook would restore again at a later upgrade, and bring back what was deleted.
  schedule: "0 0 31 2 *"
  suspend: true
  jobTemplate:
    spec:
      backoffLimit: 0
{{- end }}
      template:
        {{- include "castellan.jobPod" $pod | nindent 8 }}
{{- end }}

{{- if not (or $s3.bucket $persistence.existingClaim) }}
---
apiVersion: v1
kind: PersistentVolumeClaim
{{ include "castellan.metadata" (list . $claim) | replace "app.kubernetes.io/instance:" "castellan.io/backup-of:" | replace "app.kubernetes.io/name: castellan" "app.kubernetes.io/name: castellan-backup" }}
  # It outlives the release, and lacks the labels by which one deletes the brokers' claims.
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Delete=false,Prune=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    kapp.k14s.io/delete-strategy: orphan
spec:
  accessModes: {{ $persistence.accessModes | default (list "ReadWriteOnce") | toJson }}
  {{- with $persistence.storageClass | default .Values.persistence.storageClass }}
  storageClassName: {{ . | quote }}
  {{- end }}
  resources:
    requests:
      storage: {{ $persistence.size | default "50Gi" | quote }}
{{- if ne (lookup "v1" "PersistentVolumeClaim" .Release.Namespace $claim | dig "status" "phase" "") "Bound" }}
{{- $container := dict "args" (list "test" "-w" "/backups") "resources" $values.resources }}
{{- $metadata := dict "annotations" ($values.podAnnotations | default dict) }}
{{- $binder := include "castellan.clientPod" (dict "root" . "role" "backup" "container" $container "metadata" $metadata "volumes" (dict "backups" $claimVolume)) }}
---
# Most storage classes bind a claim only for a pod, so "helm install --wait" would wait until the first backup.
apiVersion: batch/v1
kind: Job
{{ include "castellan.metadata" (list . (include "castellan.shortName" (list . (print "-bind-" (sha256sum $binder | trunc 8)) 63))) }}
spec:
  backoffLimit: 2
  template:
    {{- $binder | nindent 4 }}
{{- end }}
{{- end }}
{{- end }}
