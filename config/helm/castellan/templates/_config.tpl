{{/* The broker keys that follow from the chart's values, as YAML. "config" cannot set them. */}}
{{- define "castellan.managedBrokerConfig" -}}
{{- $host := printf "$(POD_NAME).%s" (include "castellan.podDomain" .) -}}
{{- $client := include "castellan.clientProtocol" . -}}
{{- $secured := include "castellan.secured" . -}}
{{- $internal := printf "%s%s" (ternary "SASL_" "" (not (empty $secured))) (ternary "SSL" "PLAINTEXT" .Values.tls.enabled) -}}
{{- $external := .Values.external.enabled -}}
{{- $kraft := include "castellan.kraft" . -}}
{{- $dedicated := include "castellan.dedicatedControllers" . -}}
log.dirs: {{ if .Controller }}/var/lib/metadata/log{{ else }}/var/lib/castellan/kafka{{ end }}
{{- if $kraft }}
{{- $voters := list }}
{{- range $ordinal := until (int .Values.replicaCount) }}
{{- if $dedicated }}
{{- $voters = append $voters (printf "%d@%s-%d.%s:9095" (add 9000 $ordinal) (include "castellan.controllerName" $) $ordinal (include "castellan.controllerDomain" $)) }}
{{- else }}
{{- $voters = append $voters (printf "%d@%s-%d.%s:9095" $ordinal (include "castellan.fullname" $) $ordinal (include "castellan.podDomain" $)) }}
{{- end }}
{{- end }}
process.roles: {{ if .Controller }}controller{{ else if $dedicated }}broker{{ else }}broker,controller{{ end }}
# The server takes the id of the voter with this name, or else the pod's ordinal.
node.id: $(POD_NAME)
metadata.log.dir: /var/lib/metadata/log
controller.listener.names: CONTROLLER
controller.quorum.voters: {{ join "," $voters }}
{{- if $secured }}
sasl.mechanism.controller.protocol: PLAIN
listener.name.controller.sasl.enabled.mechanisms: PLAIN
{{- end }}
{{- else }}
broker.id: $(POD_NAME)
zookeeper.connect: localhost:2181
{{- end }}
{{- if .Controller }}
listeners: CONTROLLER://:9095
advertised.listeners: CONTROLLER://$(POD_NAME).{{ include "castellan.controllerDomain" . }}:9095
listener.security.protocol.map: CONTROLLER:{{ $internal }}
{{- else }}
listeners: CLIENT://:9092,INTERNAL://:9093{{ if $external }},EXTERNAL://:9094{{ end }}{{ if include "castellan.hasController" . }},CONTROLLER://:9095{{ end }}
advertised.listeners: CLIENT://{{ $host }}:9092,INTERNAL://{{ $host }}:9093
listener.security.protocol.map: CLIENT:{{ $client }},INTERNAL:{{ $internal }}{{ if $external }},EXTERNAL:{{ $client }}{{ end }}{{ if $kraft }},CONTROLLER:{{ $internal }}{{ end }}
inter.broker.listener.name: INTERNAL
{{- if (.Values.zones).enabled }}
broker.rack: $(POD_ZONE)
{{- end }}
{{- if $secured }}
sasl.mechanism.inter.broker.protocol: PLAIN
listener.name.internal.sasl.enabled.mechanisms: PLAIN
{{- end }}
{{- if .Values.sasl.enabled }}
sasl.enabled.mechanisms: {{ join "," .Values.sasl.mechanisms }}
{{- end }}
{{- end }}
{{- if .Values.tls.enabled }}
ssl.keystore.type: PEM
ssl.keystore.location: /run/castellan/keystore.pem
ssl.truststore.type: PEM
ssl.truststore.location: /etc/castellan/tls/ca.crt
{{- if not .Controller }}
listener.name.client.ssl.client.auth: {{ .Values.tls.clientAuth }}
{{- end }}
{{- if $external }}
listener.name.external.ssl.client.auth: {{ .Values.tls.clientAuth }}
{{- end }}
{{- end }}
{{- if (.Values.schemaRegistry).enabled }}
castellan.schema.registry.listener: {{ ternary "https" "http" .Values.tls.enabled }}://:8081
castellan.schema.registry.kafka.listener.name: CLIENT
castellan.schema.registry.allow.anonymous: {{ empty (include "castellan.authenticatesClients" .) }}
{{- if .Values.tls.enabled }}
listener.name.registry.ssl.client.auth: {{ .Values.tls.clientAuth }}
{{- end }}
{{- end }}
{{- if .Values.acls.enabled }}
authorizer.class.name: {{ if $kraft }}org.apache.kafka.metadata.authorizer.StandardAuthorizer{{ else }}kafka.security.authorizer.AclAuthorizer{{ end }}
super.users: {{ prepend .Values.acls.superUsers "User:castellan-node" | join ";" | quote }}
{{- end }}
{{- end -}}

{{/* Of internal topics, and by default of others. Dedicated controllers say nothing of the number of brokers, so "config" has a say. */}}
{{- define "castellan.replicationFactor" -}}
{{- $configured := and (include "castellan.dedicatedControllers" .) (int (get (.Values.config | default dict) "default.replication.factor")) -}}
{{ min ($configured | default .Values.replicaCount) 3 }}
{{- end -}}

{{/* The broker keys that "config" may override. */}}
{{- define "castellan.defaultBrokerConfig" -}}
{{- $replicas := int (include "castellan.replicationFactor" .) -}}
{{- $minIsr := max (sub $replicas 1) 1 -}}
default.replication.factor: {{ $replicas }}
min.insync.replicas: {{ $minIsr }}
offsets.topic.replication.factor: {{ $replicas }}
transaction.state.log.replication.factor: {{ $replicas }}
transaction.state.log.min.isr: {{ $minIsr }}
share.coordinator.state.topic.replication.factor: {{ $replicas }}
share.coordinator.state.topic.min.isr: {{ $minIsr }}
{{- end -}}

{{/* The zoo.cfg keys that follow from the chart's values, as YAML. "zookeeper.config" cannot set them. */}}
{{- define "castellan.managedZooKeeperConfig" -}}
{{- $port := include "castellan.zookeeperPort" . -}}
clientPort: 2181
# The pods beyond the voters are observers that only list themselves, so adding one restarts no other. reconfigEnabled would admit them
# too, but it raises the config's version, and a rollback to a chart without it would then lose the quorum.
castellan.unlisted.observers.enable: true
standaloneEnabled: false
# A new pod's DNS name may still resolve to the address of its predecessor, which it cannot bind.
quorumListenOnAllIPs: true
{{- if include "castellan.secured" . }}
# Whoever can write to ZooKeeper, or join its ensemble, controls Kafka's users and ACLs.
admin.enableServer: false
{{- if ne $port "2181" }}
clientPortAddress: 127.0.0.1
{{- end }}
{{- if $port }}
authProvider.sasl: org.apache.zookeeper.server.auth.SASLAuthenticationProvider
sessionRequireClientSASLAuth: true
{{- end }}
{{- if eq $port "2281" }}
secureClientPort: 2281
ssl.keyStore.location: /run/castellan/keystore.pem
ssl.trustStore.location: /etc/castellan/tls/ca.crt
ssl.trustStore.type: PEM
ssl.clientAuth: none
client.certReload: true
{{- end }}
quorum.auth.enableSasl: true
quorum.auth.serverRequireSasl: true
quorum.auth.learnerRequireSasl: true
{{- if .Values.tls.enabled }}
sslQuorum: true
sslQuorumReloadCertFiles: true
ssl.quorum.keyStore.location: /run/castellan/keystore.pem
ssl.quorum.trustStore.location: /etc/castellan/tls/ca.crt
ssl.quorum.trustStore.type: PEM
# SASL authenticates the members. A certificate would not: one CA often signs for the whole Kubernetes cluster.
ssl.quorum.clientAuth: none
{{- end }}
{{- end }}
{{- end -}}

{{- define "castellan.defaultZooKeeperConfig" -}}
tickTime: 2000
initLimit: 10
syncLimit: 5
autopurge.snapRetainCount: 3
autopurge.purgeInterval: 1
4lw.commands.whitelist: srvr,ruok,mntr,link
{{- end -}}

{{/* The keys of rabbitmq.conf that follow from the chart's values, as YAML. "amqp.config" cannot set them. */}}
{{- define "castellan.managedAmqpConfig" -}}
{{- $ports := include "castellan.amqpPorts" . | fromYaml -}}
{{- if .Values.tls.enabled -}}
listeners.tcp: none
listeners.ssl.default: {{ $ports.amqp }}
management.ssl.port: {{ $ports.management }}
{{- range list "ssl_options" "management.ssl" }}
{{ . }}.certfile: /run/castellan/keystore.pem
{{- end }}
ssl_options.cacertfile: /etc/castellan/tls/ca.crt
ssl_options.verify: {{ ternary "verify_none" "verify_peer" (eq .Values.tls.clientAuth "none") }}
ssl_options.fail_if_no_peer_cert: {{ eq .Values.tls.clientAuth "required" }}
{{- else -}}
listeners.tcp.default: {{ $ports.amqp }}
management.tcp.port: {{ $ports.management }}
{{- end }}
{{- range include "castellan.plugins" . | fromJsonArray }}
{{- if $.Values.tls.enabled }}
{{ . }}.listeners.tcp: none
{{ . }}.listeners.ssl.default: {{ get $ports . }}
web_{{ . }}.tcp.listener: none
web_{{ . }}.ssl.port: {{ get $ports (print "web-" .) }}
web_{{ . }}.ssl.certfile: /run/castellan/keystore.pem
web_{{ . }}.ssl.cacertfile: /etc/castellan/tls/ca.crt
web_{{ . }}.ssl.verify: {{ ternary "verify_none" "verify_peer" (eq $.Values.tls.clientAuth "none") }}
web_{{ . }}.ssl.fail_if_no_peer_cert: {{ eq $.Values.tls.clientAuth "required" }}
{{- else }}
{{ . }}.listeners.tcp.default: {{ get $ports . }}
web_{{ . }}.tcp.port: {{ get $ports (print "web-" .) }}
{{- end }}
{{- end }}
# Only rabbitmqctl uses this port, from inside the pod. The nodes talk through the brokers' internal listener.
distribution.listener.interface: 127.0.0.1
{{- end -}}

{{/* The files of /etc/rabbitmq, as YAML. */}}
{{- define "castellan.amqpFiles" -}}
enabled_plugins: "[rabbitmq_management{{ range include "castellan.plugins" . | fromJsonArray }},rabbitmq_{{ . }},rabbitmq_web_{{ . }}{{ end }}].\n"
rabbitmq.conf: |
  {{- range $key, $value := mergeOverwrite (deepCopy (.Values.amqp.config | default dict)) (include "castellan.managedAmqpConfig" . | fromYaml) }}
  {{ $key }} = '{{ include "castellan.configValue" $value }}'
  {{- end }}
{{- end -}}

{{/* The environment of a StatefulSet's first pods, which start.sh adapts for the others. Kubernetes expands $(NAME) in a value, and reads $$ as $. */}}
{{- define "castellan.env" -}}
- name: POD_NAME
  valueFrom:
    fieldRef:
      fieldPath: metadata.name
- name: QUORUM_SIZE
  value: {{ int .Values.replicaCount | quote }}
{{- if and (.Values.zones).enabled (not .Controller) }}
- name: POD_ZONE
  valueFrom:
    fieldRef:
      fieldPath: metadata.labels['topology.kubernetes.io/zone']
{{- end }}
{{- if .Values.external.enabled }}
- name: NODE_IP
  valueFrom:
    fieldRef:
      fieldPath: status.hostIP
- name: EXTERNAL_ADDRESSES
  value: {{ include "castellan.externalAddresses" (list . (include "castellan.minBrokerCount" .)) | quote }}
{{- end }}
{{- /* A replaced pod has a new address, so DNS results must not be cached for the JVM's default of 30 s. */}}
- name: CASTELLAN_OPTS
  value: {{ printf "-Dsun.net.inetaddr.ttl=5 -Dsun.net.inetaddr.negative.ttl=1 %s" .Values.jvmOptions | trim | quote }}
{{- if not (include "castellan.kraft" .) }}
- name: ZOO_DATA_DIR
  value: /var/lib/zookeeper/data
- name: ZOO_DATA_LOG_DIR
  value: /var/lib/zookeeper/log
{{- $servers := list }}
{{- range $ordinal := until (int .Values.replicaCount) }}
{{- $servers = append $servers (printf "%s-%d.%s" (include "castellan.fullname" $) $ordinal (include "castellan.podDomain" $)) }}
{{- end }}
- name: ZOO_MY_ID
  value: $(POD_NAME)
- name: ZOO_SERVERS
  value: {{ join "," $servers | quote }}
{{- $zooKeeper := include "castellan.defaultZooKeeperConfig" . | fromYaml }}
{{- range $key, $value := .Values.zookeeper.config }}
{{- $_ := set $zooKeeper $key $value }}
{{- end }}
{{- $entries := list }}
{{- range $key, $value := mergeOverwrite $zooKeeper (include "castellan.managedZooKeeperConfig" . | fromYaml) }}
{{- $entries = append $entries (printf "%s=%s" $key (include "castellan.configValue" $value | replace "$" "$$")) }}
{{- end }}
- name: ZOO_CFG_EXTRA
  value: {{ join " " $entries | quote }}
{{- end }}
{{- $broker := include "castellan.defaultBrokerConfig" . | fromYaml }}
{{- range $key, $value := .Values.config }}
{{- $_ := set $broker $key (include "castellan.configValue" $value | replace "$" "$$") }}
{{- end }}
{{- range $key, $value := mergeOverwrite $broker (include "castellan.managedBrokerConfig" . | fromYaml) }}
- name: KAFKA_{{ $key | replace "_" "__" | replace "-" "___" | replace "." "_" | upper }}
  value: {{ include "castellan.configValue" $value | quote }}
{{- end }}
{{- if include "castellan.amqpPorts" . }}
- name: CASTELLAN_AMQP_ENABLE
  value: "true"
- name: RABBITMQ_NODENAME
  value: rabbit@$(POD_NAME)
{{- range $variable, $key := dict "USER" "username" "PASS" "password" }}
- name: RABBITMQ_DEFAULT_{{ $variable }}
  valueFrom:
    secretKeyRef: {name: {{ $.Values.amqp.existingSecret | quote }}, key: {{ $key }}}
{{- end }}
{{- end }}
{{- with include "castellan.metricsPort" . }}
- name: CASTELLAN_CONSOLE_LISTENER
  value: ":{{ . }}"
- name: CASTELLAN_CONSOLE_UI_ENABLED
  value: "false"
{{- end }}
{{- with .Values.extraEnv }}
{{ toYaml . }}
{{- end }}
{{- end -}}
