{{/* The first brokers' internal listeners. They resolve while the pods are not ready, unlike the clients' Service. */}}
{{- define "castellan.internalServers" -}}
{{- range $ordinal := until (int (include "castellan.minBrokerCount" .)) }}
{{- if $ordinal }},{{ end }}{{ include "castellan.fullname" $ }}-{{ $ordinal }}.{{ include "castellan.podDomain" $ }}:9093
{{- end }}
{{- end -}}

{{/* The name of the clients' Service that the certificate is valid for. */}}
{{- define "castellan.serviceHost" -}}
{{ include "castellan.fullname" . }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{/*
The metadata and spec of a pod that runs the image as a client of the brokers. It can write to /tmp and to /run/castellan, which is in
memory, and with tls it has ca.crt and tls.crt in /etc/castellan/tls. Takes a dict:

  root       The root context.
  role       Names the container, and labels the pod castellan-ROLE, so that the brokers' Services and budget do not select it.
  container  Fields of the container, such as args, env and resources. They replace the defaults, but an empty one is ignored.
  pod        Fields of the pod's spec, such as restartPolicy, likewise.
  metadata   Is merged into the pod's metadata.
  volumes    Volume sources by name, each of which is mounted at /etc/castellan/NAME, or at its "mountPath".
             extraVolumes and extraVolumeMounts take a user's lists.
  nodeLogin  Mounts what "bash /etc/castellan/chart/start.sh client-config" needs to print a super user's login for the internal listener.
  optional   The pod starts without the release's ConfigMap and Secrets, as a hook before the installation must.
*/}}
{{- define "castellan.clientPod" -}}
{{- $root := .root -}}
{{- $values := $root.Values -}}
{{- $optional := not (empty .optional) -}}
{{- $sources := dict "tmp" (dict "mountPath" "/tmp" "emptyDir" dict) -}}
{{- $_ := set $sources "credentials" (dict "mountPath" "/run/castellan" "emptyDir" (dict "medium" "Memory" "sizeLimit" "4Mi")) -}}
{{- with include "castellan.tlsSecret" $root -}}
{{- $_ := set $sources "tls" (dict "secret" (dict "secretName" . "optional" $optional "items" (list (dict "key" "ca.crt" "path" "ca.crt") (dict "key" "tls.crt" "path" "tls.crt")))) -}}
{{- end -}}
{{- if .nodeLogin -}}
{{- $_ := set $sources "chart" (dict "configMap" (dict "name" (print (include "castellan.fullname" $root) "-start") "optional" $optional)) -}}
{{- if include "castellan.secured" $root -}}
{{- $_ := set $sources "cluster" (dict "secret" (dict "secretName" (include "castellan.clusterSecret" $root) "optional" $optional)) -}}
{{- end -}}
{{- end -}}
{{- range $name, $source := .volumes }}{{ $_ := set $sources $name $source }}{{ end -}}
{{- $volumes := .extraVolumes | default list -}}
{{- $mounts := .extraVolumeMounts | default list -}}
{{- range $name, $source := $sources -}}
{{- $volumes = append $volumes (set (omit $source "mountPath") "name" $name) -}}
{{- $mounts = append $mounts (dict "name" $name "mountPath" ($source.mountPath | default (print "/etc/castellan/" $name))) -}}
{{- end -}}

{{- $container := dict "name" .role "image" (include "castellan.image" $root) "imagePullPolicy" $values.image.pullPolicy "volumeMounts" $mounts -}}
{{- $_ := set $container "securityContext" $values.securityContext -}}
{{- $_ := set $container "terminationMessagePolicy" "FallbackToLogsOnError" -}}
{{- $_ := set $container "resources" (fromYaml "{requests: {cpu: 100m, memory: 256Mi}, limits: {cpu: 1, memory: 1Gi}}") -}}
{{- range $key, $value := .container }}{{ if $value }}{{ $_ := set $container $key $value }}{{ end }}{{ end -}}

{{- $pod := dict "restartPolicy" "Never" "automountServiceAccountToken" false "enableServiceLinks" false "containers" (list $container) "volumes" $volumes -}}
{{- $_ := set $pod "securityContext" $values.podSecurityContext -}}
{{- range list (pick $values.AsMap "imagePullSecrets" "nodeSelector" "priorityClassName" "serviceAccountName" "tolerations") .pod -}}
{{- range $key, $value := . }}{{ if $value }}{{ $_ := set $pod $key $value }}{{ end }}{{ end -}}
{{- end -}}

{{- $labels := dict "app.kubernetes.io/name" (print "castellan-" .role) "app.kubernetes.io/instance" $root.Release.Name -}}
{{- dict "metadata" (merge (dict "labels" $labels) (.metadata | default dict) (dict "labels" ($values.podLabels | default dict))) "spec" $pod | toYaml -}}
{{- end -}}
