# A secured cluster for production. Copy this file, and change the names that are marked. It needs cert-manager, the Prometheus Operator
# and an ingress controller. docs/guide/kubernetes.md has the commands, which also create its Secrets.

# Three brokers, and three controllers of their own. Neither kraft nor replicaCount can be changed later.
replicaCount: 3
brokerCount: 3
kraft:
  enabled: true
  dedicatedControllers: true

config:
  auto.create.topics.enable: false
persistence:
  size: 100Gi
resources:
  requests: {cpu: 1, memory: 4Gi}
  limits: {memory: 4Gi}
controller:
  resources:
    requests: {cpu: 250m, memory: 1Gi}
    limits: {memory: 1Gi}

tls:
  enabled: true
  # The chart creates a CA. For yours, add issuerRef: {name: company-ca, kind: ClusterIssuer}.
  certManager:
    enabled: true
sasl:
  enabled: true
  existingSecret: castellan-users
acls:
  enabled: true
  superUsers: [User:admin]
clusterSecret: castellan-nodes

schemaRegistry:
  enabled: true
amqp:
  enabled: true
  existingSecret: castellan-amqp-user

provisioning:
  enabled: true
  # Change orders and billing to your own topics and users.
  topics:
    - {name: orders, partitions: 6, config: {retention.ms: 7d}}
  users:
    - {name: billing, existingSecret: billing-login}
  acls:
    - {principal: billing, producer: true, consumer: true, topic: orders, group: billing}
    # What the console needs for itself.
    - {principal: console, operations: [Describe], cluster: true, topic: "*", group: "*"}

backup:
  enabled: true
  schedule: "0 2 * * *"
  keepLast: 7
  # A volume does not outlive its Kubernetes cluster. For a bucket, add s3: {bucket: NAME, region: REGION, existingSecret: NAME}.
  persistence:
    size: 200Gi

console:
  enabled: true
  username: console
  tls:
    enabled: true
  ingress:
    enabled: true
    hostname: kafka.example.org # Change it.
    ingressClassName: nginx # Change it, and the annotation that makes your controller use HTTPS to the pod.
    annotations:
      nginx.ingress.kubernetes.io/backend-protocol: HTTPS
      cert-manager.io/cluster-issuer: letsencrypt # Change it to an issuer that your browsers trust.

metrics:
  enabled: true
  serviceMonitor:
    enabled: true
    labels: {release: kube-prometheus-stack} # Change it to what your Prometheus selects.
  prometheusRule:
    enabled: true
    labels: {release: kube-prometheus-stack} # Likewise.
  dashboard:
    enabled: true

networkPolicy:
  enabled: true
  clients:
    from:
      - namespaceSelector:
          matchLabels: {castellan-client: "true"}
  metrics:
    from:
      - namespaceSelector:
          matchLabels: {kubernetes.io/metadata.name: monitoring} # Change it to Prometheus's namespace.
  console:
    from:
      - namespaceSelector:
          matchLabels: {kubernetes.io/metadata.name: ingress-nginx} # Change it to the ingress controller's namespace.
