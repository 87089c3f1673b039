{{/* The rules that span several values. values.schema.json checks each value by itself. */}}
{{- define "castellan.validate" -}}
{{- $replicas := int .Values.replicaCount -}}
{{- $brokers := int (include "castellan.brokerCount" .) -}}
{{- $secured := include "castellan.secured" . -}}

{{- if and (lt $brokers $replicas) (not (include "castellan.dedicatedControllers" .)) -}}
{{- fail (printf "brokerCount is %d, but it includes the %d voters of replicaCount, which cannot be removed. Raise brokerCount" $brokers $replicas) -}}
{{- end -}}
{{- if and .Values.tls.enabled (not (include "castellan.tlsSecret" .)) -}}
{{- fail "tls.enabled is true, but tls.existingSecret is empty. Name a Secret with tls.crt, tls.key and ca.crt, or set tls.certManager.enabled=true" -}}
{{- end -}}
{{- if and (not .Values.tls.enabled) (or .Values.tls.existingSecret (ne .Values.tls.clientAuth "none")) -}}
{{- fail "tls.existingSecret or tls.clientAuth is set, but tls.enabled is false, so nothing would be encrypted. Set tls.enabled=true" -}}
{{- end -}}
{{- if and .Values.sasl.enabled (not .Values.sasl.existingSecret) -}}
{{- fail "sasl.enabled is true, but sasl.existingSecret is empty. Name a Secret with one key per user, whose value is the password" -}}
{{- end -}}
{{- if and (not .Values.sasl.enabled) .Values.sasl.existingSecret -}}
{{- fail "sasl.existingSecret is set, but sasl.enabled is false, so no client would be authenticated. Set sasl.enabled=true" -}}
{{- end -}}
{{- if and .Values.acls.enabled (not (include "castellan.authenticatesClients" .)) -}}
{{- fail "acls.enabled is true, but clients are not authenticated. Set sasl.enabled=true or tls.clientAuth=required" -}}
{{- end -}}
{{- if and .Values.acls.enabled (not .Values.acls.superUsers) -}}
{{- fail "acls.enabled is true, but acls.superUsers is empty, so no client could create the first ACL. Add a principal such as User:admin" -}}
{{- end -}}
{{- if and (include "castellan.kraft" .) (or .Values.zookeeper.existingSecret .Values.zookeeper.config) -}}
{{- fail "zookeeper.existingSecret or zookeeper.config is set, but with kraft.enabled there is no ZooKeeper. Remove it" -}}
{{- end -}}
{{- if and .Values.zookeeper.existingSecret (not $secured) -}}
{{- fail "zookeeper.existingSecret is set, but the Kafka side is open. Also set sasl.enabled=true or tls.enabled=true" -}}
{{- end -}}

{{- $plugins := include "castellan.plugins" . | fromJsonArray -}}
{{- if and (include "castellan.amqpPorts" .) (not (.Values.amqp).existingSecret) -}}
{{- fail (printf "%s.enabled is true, but amqp.existingSecret is empty. Name a Secret with the keys username and password" (first $plugins | default "amqp")) -}}
{{- end -}}
{{- if and (not (include "castellan.amqpPorts" .)) (or (.Values.amqp).existingSecret (.Values.amqp).config) -}}
{{- fail "amqp.existingSecret or amqp.config is set, but amqp.enabled is false. Set amqp.enabled=true" -}}
{{- end -}}
{{- range $key, $value := (.Values.amqp).config -}}
{{- if or (hasKey (include "castellan.managedAmqpConfig" $ | fromYaml) $key) (regexMatch "^(listeners\\.|default_(user|pass)$)" $key) (has (splitList ".listeners." $key | first) $plugins) -}}
{{- fail (printf "amqp.config sets %s, which the chart manages. Remove it, and use the tls and amqp values" $key) -}}
{{- end -}}
{{- end -}}

{{- with .Values.external -}}
{{- if .enabled -}}
{{- $hosts := len .hosts -}}
{{- if and (eq .type "LoadBalancer") (ne (len (uniq .hosts)) $brokers | or (ne $hosts $brokers)) -}}
{{- fail (printf "external.type is LoadBalancer, so external.hosts needs %d different entries: the DNS name or address of each pod's load balancer" $brokers) -}}
{{- end -}}
{{- if and (gt $hosts 1) (ne $hosts $brokers) -}}
{{- fail (printf "external.hosts has %d entries, but there are %d pods. List one host per pod, or one for all pods" $hosts $brokers) -}}
{{- end -}}
{{- if and .loadBalancerIPs (ne (len .loadBalancerIPs) $brokers) -}}
{{- fail (printf "external.loadBalancerIPs has %d entries, but there are %d pods. List one address per pod" (len .loadBalancerIPs) $brokers) -}}
{{- end -}}
{{- if and (eq .type "NodePort") .loadBalancerSourceRanges -}}
{{- fail "external.loadBalancerSourceRanges does not restrict a NodePort. Remove it, or set external.type=LoadBalancer" -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- $managed := include "castellan.managedBrokerConfig" . | fromYaml -}}
{{- range $source, $config := dict "config" .Values.config "controller.config" ((.Values.controller).config | default dict) -}}
{{- range $key, $value := $config -}}
{{- if or (hasKey $managed $key) (has $key (list "log.dir" "broker.id" "node.id" "process.roles" "ssl.client.auth")) -}}
{{- fail (printf "%s sets %s, which the chart manages. Remove it, and use the tls, sasl, acls, zones and external values" $source $key) -}}
{{- end -}}
{{- if regexMatch "(password|secret|secret\\.key|master\\.key|jaas\\.config|keystore\\.key)$" $key -}}
{{- fail (printf "%s sets %s, which would be readable in the pod's manifest. Set it in extraEnv with a secretKeyRef" $source $key) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- $managed = include "castellan.managedZooKeeperConfig" . | fromYaml -}}
{{- range $key, $value := .Values.zookeeper.config -}}
{{- if or (hasKey $managed $key) (regexMatch "^(server\\.|dataDir$|dataLogDir$|secureClientPort|reconfigEnabled$)" $key) -}}
{{- fail (printf "zookeeper.config sets %s, which the chart manages. Remove it" $key) -}}
{{- end -}}
{{- if regexMatch "(?i)(password|superDigest)$" $key -}}
{{- fail (printf "zookeeper.config sets %s, which would be readable in the pod's manifest. Set it in extraEnv with a secretKeyRef" $key) -}}
{{- end -}}
{{- end -}}

{{- /* Two new, empty members would form a quorum and replace the data of the first. Its volumes outlive "helm uninstall". */ -}}
{{- $name := include "castellan.fullname" . -}}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace $name -}}
{{- $volume := include "castellan.metadataVolume" . -}}
{{- $claim := lookup "v1" "PersistentVolumeClaim" .Release.Namespace (printf "%s-%s-0" $volume $name) -}}
{{- $other := printf "%s-%s-0" (ternary "zookeeper" "metadata" (eq $volume "metadata")) $name -}}
{{- if and (not $claim) (lookup "v1" "PersistentVolumeClaim" .Release.Namespace $other) -}}
{{- fail (printf "kraft.enabled has changed, but the cluster's metadata is in the volume %s. Restore the value, or install under another name" $other) -}}
{{- end -}}
{{- /* The new pods would wait for the voters to admit them, and the rolling update of the voters for the new pods. */ -}}
{{- if and $installed (gt $brokers $replicas) (not (include "castellan.kraft" .)) (not (contains "QUORUM_SIZE" (toJson $installed.spec))) -}}
{{- fail "The installed pods are from a chart without brokerCount, and admit no further ones. Upgrade without brokerCount, wait for the rollout, and then set it" -}}
{{- end -}}
{{- range $labels := list (dig "spec" "selector" "matchLabels" dict $installed) (dig "metadata" "labels" dict $claim) -}}
{{- $size := get $labels "castellan.io/ensemble-size" | trimSuffix "-dedicated" -}}
{{- if and $size (ne $size (toString $replicas)) -}}
{{- fail (printf "replicaCount is %d, but %s or its volumes were created with %s. Changing it can lose the cluster's metadata. Set replicaCount=%s, and use brokerCount to add or remove brokers" $replicas $name $size $size) -}}
{{- end -}}
{{- end -}}
{{- end -}}
