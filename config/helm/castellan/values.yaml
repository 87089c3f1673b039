# 1, 3 or 5: how many pods vote in the ZooKeeper ensemble or the KRaft quorum. It cannot be changed after the installation.
replicaCount: 3
# The number of brokers, of which the first are the voters unless the controllers are dedicated. The default is replicaCount.
# Before you lower it, run "castellan drain".
brokerCount: null

# Spreads the pods over the zones, and makes a pod's zone its broker.rack. Pods need the label topology.kubernetes.io/zone, which
# Kubernetes copies from their nodes since 1.35.
zones:
  enabled: false

image:
  # Build the image from config/docker/Dockerfile and push it to your registry.
  repository: castellan
  # The default is the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Keys of server.properties, such as "num.partitions: 3". Put secrets in extraEnv instead, with a secretKeyRef.
config: {}

# Makes the voters KRaft controllers, without ZooKeeper. It cannot be changed after the installation.
kraft:
  enabled: false
  # Runs the voters as a StatefulSet of their own, NAME-controller, without brokers. It cannot be changed after the installation.
  dedicatedControllers: false

# What differs for dedicated controllers, such as "resources: {limits: {memory: 512Mi}}". Otherwise they have the brokers' values.
#   These replace the brokers' values:  resources, jvmOptions, nodeSelector, tolerations, priorityClassName, extraEnv, extraVolumes,
#                                       extraVolumeMounts, podDisruptionBudget.enabled, persistence.storageClass
#   These add to them:                  config, podAnnotations, podLabels
#   These are never inherited:          affinity, topologySpreadConstraints
# A controller has one volume. Its size is persistence.size here, and by default the brokers' persistence.metadataSize.
controller: {}

zookeeper:
  # Keys of zoo.cfg, such as "maxClientCnxns: 200".
  config: {}
  # With tls or sasl, ZooKeeper accepts clients only from inside its own pod. To open it to others, name a Secret with one key per
  # user, whose value is the password. These users can change Kafka's metadata, ACLs included.
  existingSecret: ""

# AMQP 0-9-1 and its management API, as in RabbitMQ: on 5672 and 15672, or with tls only on 5671 and 15671.
amqp:
  enabled: false
  # A Secret with the keys username and password, of the administrator that the first start creates.
  existingSecret: ""
  # Keys of rabbitmq.conf, such as "consumer_timeout: 3600000". For a secret, write $(NAME) and set NAME in extraEnv.
  config: {}

# MQTT on 1883 and over WebSocket on 15675, or with tls only on 8883 and 15676. It turns amqp on, and has its users and config.
mqtt:
  enabled: false

# STOMP on 61613 and over WebSocket on 15674, or with tls only on 61614 and 15673. It turns amqp on, and has its users and config.
stomp:
  enabled: false

# A schema registry with Confluent's REST API on port 8081. It has the TLS, the users and the ACLs of Kafka's clients.
schemaRegistry:
  enabled: false

tls:
  enabled: false
  # A Secret with tls.crt, tls.key and ca.crt in PEM format, as cert-manager writes it.
  existingSecret: ""
  # Whether Kafka clients need a certificate: none, requested or required.
  clientAuth: none
  # In place of existingSecret, cert-manager issues and renews the certificate, in the Secret NAME-issued-tls.
  certManager:
    enabled: false
    # Your issuer, such as {name: company-ca, kind: ClusterIssuer}. It must write ca.crt. Without one, the chart creates a CA.
    issuerRef: {}
    # Both are in hours. By default, the certificate is renewed when a third of its duration is left.
    duration: 2160h
    renewBefore: ""
    # Names and addresses besides those of the pods, the Services and external.hosts.
    dnsNames: []
    ipAddresses: []

sasl:
  enabled: false
  # A Secret with one key per PLAIN user, whose value is the password. SCRAM users are created with kafka-configs.sh.
  existingSecret: ""
  mechanisms: [PLAIN, SCRAM-SHA-512]

acls:
  enabled: false
  # Principals that need no ACL, such as User:admin.
  superUsers: []

# The web console, in a pod of its own, on port 8048 of the Service NAME-console. It needs sasl: everyone logs in as a Kafka user, and has
# that user's rights.
console:
  enabled: false
  readOnly: false
  # The Kafka user with which the console collects history and reads the ACLs. It needs Describe on the cluster, all topics and all
  # groups, and no visitor acts as it. Without one there are no charts, and with acls only those who may describe the cluster get in.
  username: ""
  # For a SCRAM user, a Secret that has the password under the user's name, or the user's Secret in provisioning.users.
  # By default it is a PLAIN user of sasl.existingSecret.
  existingSecret: ""
  # Host names that browsers may use, besides localhost, the Service's and ingress.hostname.
  allowedHosts: []
  # Further castellan.console.* keys. Those that are secret go into the key console.properties of the Secret configSecret.
  config: {}
  configSecret: ""
  # A PersistentVolumeClaim for the history, which otherwise ends with the pod.
  existingClaim: ""
  # The pod serves HTTPS, with the brokers' certificate. Most ingress controllers need an annotation for that.
  tls:
    enabled: false
  service:
    # ClusterIP, NodePort or LoadBalancer.
    type: ClusterIP
    annotations: {}
  ingress:
    enabled: false
    hostname: ""
    ingressClassName: ""
    annotations: {}
    # Turn it off only if a load balancer ends TLS. The certificate is in existingSecret, by default HOSTNAME-tls.
    tls: true
    existingSecret: ""
  # The heap is half of the memory limit.
  resources:
    requests: {cpu: 50m, memory: 512Mi}
    limits: {memory: 512Mi}
  jvmOptions: ""
  podAnnotations: {}
  affinity: {}
  # These three default to the brokers'.
  nodeSelector: {}
  tolerations: []
  serviceAccountName: ""

# Every broker and controller serves /metrics, without TLS or a login, behind the Service NAME-metrics. Turning it on restarts them.
metrics:
  enabled: false
  port: 9404
  # The label "job" that the ServiceMonitor sets, and that the rules and the dashboard select. The default is castellan/NAMESPACE/NAME.
  jobName: ""
  service:
    annotations: {}
  # Give each of the next three the labels that your Prometheus or Grafana selects. The default namespace is the release's.
  serviceMonitor:
    enabled: false
    namespace: ""
    labels: {}
    # Both are in seconds or minutes. The default timeout is Prometheus's.
    interval: 30s
    scrapeTimeout: ""
    relabelings: []
    metricRelabelings: []
  prometheusRule:
    enabled: false
    namespace: ""
    labels: {}
    # Labels of the chart's alerts, such as "team: streaming".
    alertLabels: {}
    # The names of alerts to leave out, and rule groups of your own.
    disabledAlerts: []
    groups: []
  # A ConfigMap for Grafana's sidecar.
  dashboard:
    enabled: false
    namespace: ""
    labels: {grafana_dashboard: "1"}
    annotations: {}

# Only the release's servers, hooks and jobs reach the internal ports. Each "from" is a list of NetworkPolicy peers, such as
# [{namespaceSelector: {matchLabels: {team: shop}}}]. An empty one admits everyone.
networkPolicy:
  enabled: false
  # Kafka, ZooKeeper, AMQP, MQTT, STOMP and the schema registry. The console and this namespace's pods with the label NAME-client=true are always
  # admitted. With allowExternal=false, an empty list admits only those.
  clients: {from: []}
  allowExternal: true
  # The external listener, the metrics port and the console.
  external: {from: []}
  metrics: {from: []}
  console: {from: []}
  # Further ingress rules of the brokers and controllers, as for JMX.
  extraIngress: []
  # If false, the release's pods reach only its servers, DNS, the API server and what the rules in extraEgress allow.
  allowExternalEgress: true
  extraEgress: []
  # The endpoints of the Service "kubernetes". An empty "to" allows these ports of any address.
  apiServer:
    ports: [443, 6443, 8443]
    to: []

# With tls or sasl, the nodes authenticate to each other with the key "password" of this Secret. If it is empty, the chart generates
# one. Set it if you render the chart without access to the cluster (helm template, Argo CD), or each render has a new password.
clusterSecret: ""

# A listener for clients outside Kubernetes, with one Service per pod. It has the same TLS and SASL settings as the one inside.
external:
  enabled: false
  # NodePort or LoadBalancer.
  type: NodePort
  # The host name or address that each pod advertises. LoadBalancer needs one per pod. NodePort takes one per pod, one for all pods,
  # or none for the IP address of the pod's node.
  hosts: []
  # NodePort: pod N gets this port plus N.
  firstNodePort: 30092
  # LoadBalancer: the port, the fixed address of each pod's load balancer, and the networks that may connect.
  port: 9094
  loadBalancerIPs: []
  loadBalancerSourceRanges: []
  # Annotations of each Service. "{host}" in a value is replaced by the pod's entry in hosts.
  annotations: {}

# ZooKeeper or the controller has its own volume, because it stops if its disk is full.
persistence:
  enabled: true
  # The default is the cluster's default storage class.
  storageClass: ""
  # An upgrade can raise the sizes if the storage class has allowVolumeExpansion.
  size: 20Gi
  zookeeperSize: 2Gi
  metadataSize: 4Gi
  # A StatefulSet keeps the sizes with which it was created, and Helm looks them up. With Argo CD or "helm template", name a volume's
  # first size here when you raise it. The keys are data, zookeeper, metadata, and controller for dedicated controllers.
  # initialSizes: {data: 20Gi}
  # The hook that grows the volumes. While it runs, it has a Role with which it reads the release's StatefulSets and patches their claims.
  resize:
    # The default is rollout.rbac.
    enabled: null
    resources: {}

# The heap is 40% of the memory limit.
resources:
  requests:
    cpu: 250m
    memory: 1Gi
  limits:
    memory: 1Gi
# For the server. Commands in a pod get its system properties, but not its heap, agents, JMX port or GC log.
jvmOptions: ""

# How long a rolling restart waits after a pod is ready, which means back in its ISRs.
minReadySeconds: 30
# How long a server may take to shut down, after it has waited for its turn.
terminationGracePeriodSeconds: 120
rollout:
  # How long a pod that is updated, evicted or deleted keeps serving while the cluster cannot do without it. Then it stops
  # anyway, and 0 stops it at once. With terminationGracePeriodSeconds, keep it well below the time that your nodes get to drain.
  waitSeconds: 600
  # Creates a Role with which the pods read and delete each other. Without it they do not take turns, or replace a broken pod first.
  rbac: true
  # An upgrade restarts no pod, and each is updated when you delete it.
  manual: false
podDisruptionBudget:
  enabled: true

# A Job that runs "castellan provision" after each installation and upgrade. What you remove from the lists stays in the cluster.
provisioning:
  enabled: false
  # Such as {name: orders, partitions: 6, replicationFactor: 3, config: {retention.ms: 7d}}. Only the name is required.
  topics: []
  # SCRAM users, such as {name: billing, existingSecret: billing-login, passwordKey: password, iterations: 4096}. The last two are defaults.
  users: []
  # Such as {principal: billing, consumer: true, topic: orders, group: billing}. The keys are principal, permission (allow or deny), host,
  # operations, producer, consumer, topic, group, transactionalId, cluster and prefix, as in "castellan acl create".
  acls: []
  # How long the Job waits for the cluster. Keep it below Helm's --timeout.
  waitSeconds: 270
  # Helm waits for the Job, and fails with it. Otherwise the Job runs in the background, and waits for at least an hour.
  useHelmHooks: true
  # Here and in backup and tests, the default requests 100m and 256Mi, with limits of 1 CPU and 1Gi.
  resources: {}
  podAnnotations: {}

# A CronJob that runs "castellan backup" and then prunes, and a suspended one from which you create a Job to restore.
backup:
  enabled: false
  # Back up more often than the shortest retention. These five are fields of the CronJob and its Jobs.
  schedule: "0 2 * * *"
  timeZone: ""
  suspend: false
  backoffLimit: 2
  activeDeadlineSeconds: 86400
  # A backup stays if it is among the last ones, or within an age such as 30d of the newest. With 0 and "", nothing is pruned.
  keepLast: 7
  keepWithin: ""
  # The directory in the claim or the bucket. It holds the backups of one cluster, so a release with new volumes needs another.
  prefix: castellan
  # The claim, unless s3.bucket is set. It remains after "helm uninstall".
  persistence:
    existingClaim: ""
    # The default is persistence.storageClass.
    storageClass: ""
    size: 50Gi
    accessModes: [ReadWriteOnce]
  s3:
    bucket: ""
    region: ""
    # For other servers than Amazon's, most of which need pathStyle.
    endpoint: ""
    pathStyle: false
    # A Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. For a cloud identity, set serviceAccountName instead.
    existingSecret: ""
  encryption:
    # A Secret whose key.pem is an RSA private key. Keep a copy elsewhere, because nothing can be restored without it.
    existingSecret: ""
  # What backups and restores leave out: amqp, zookeeper or both.
  skip: []
  # Options of "castellan backup", such as [--exclude, "tmp-.*"].
  extraArgs: []
  restore:
    # Where to restore from. The default is backup.prefix.
    prefix: ""
    # What only restores leave out.
    skip: []
    # Options of "castellan restore", such as [--topic, orders].
    extraArgs: []
  # For the pods of both. The default account is that of the brokers.
  serviceAccountName: ""
  resources: {}
  podAnnotations: {}
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []

# The pod of "helm test".
tests:
  enabled: true
  # What it leaves out: any of zookeeper, amqp, mqtt, stomp and schemaRegistry. amqp includes mqtt and stomp, which need its login.
  skip: []
  # How long it waits for a ready pod, and then repeats what fails.
  waitSeconds: 60
  # A Secret with tls.crt and tls.key, for tls.clientAuth. The default is the brokers' certificate.
  clientCertificateSecret: ""
  resources: {}
  podAnnotations: {}

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]

# By default the pods prefer different nodes.
affinity: {}
nodeSelector: {}
tolerations: []
topologySpreadConstraints: []
priorityClassName: ""
serviceAccountName: ""
podAnnotations: {}
podLabels: {}
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

clusterDomain: cluster.local
fullnameOverride: ""
