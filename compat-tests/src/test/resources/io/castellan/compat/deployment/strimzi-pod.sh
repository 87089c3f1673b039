#!/usr/bin/env bash
# Gives the image's layout what the Strimzi operator gives a pod, runs the operator's commands as Strimzi's user, and prints what it sees.
# Call it as root in a new network namespace. usage: strimzi-pod.sh DIRECTORY_OF_THE_EXPORTERS_JAR
set -u
ip link set lo up
mkdir -p /opt/castellan/lib /opt/kafka/custom-config /var/run/secrets/kubernetes.io/serviceaccount api/api/v1/namespaces/shop/secrets cgroup/memory
cp -r "$1" /opt/castellan/lib/agents
echo $((600 << 20)) | tee cgroup/memory.max >cgroup/memory/memory.limit_in_bytes

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=orders-kafka -addext subjectAltName=IP:127.0.0.1 -keyout key -out crt 2>/dev/null
cp crt /var/run/secrets/kubernetes.io/serviceaccount/ca.crt
echo token >/var/run/secrets/kubernetes.io/serviceaccount/token
echo "{\"data\": {\"node.crt\": \"$(base64 -w0 crt)\", \"node.key\": \"$(base64 -w0 key)\"}}" >api/api/v1/namespaces/shop/secrets/orders-main-7
echo "{\"data\": {\"cluster-ca.crt\": \"$(base64 -w0 crt)\"}}" >api/api/v1/namespaces/shop/secrets/orders-trustbundle
env -C api openssl s_server -quiet -WWW -accept 127.0.0.1:6443 -cert ../crt -key ../key >/dev/null 2>&1 &

config=/opt/kafka/custom-config
printf MkU3OEVBNTcwNTJENDM2Qg >$config/cluster.id
printf 4.3-IV0 >$config/metadata.version
echo '{"rules": [{"pattern": "kafka.server<type=KafkaServer, name=BrokerState><>Value", "name": "broker_state"}]}' >$config/metrics-config.json
cat >$config/log4j2.properties <<'TEXT'
appender.out.type=Console
appender.out.name=OUT
appender.out.layout.type=PatternLayout
appender.out.layout.pattern=OPERATORS-LAYOUT %m%n
rootLogger.level=INFO
rootLogger.appenderRef.out.ref=OUT
monitorInterval=30
TEXT
cat >$config/server.config <<'TEXT'
node.id=7
process.roles=broker,controller
controller.listener.names=CONTROLPLANE-9090
controller.quorum.voters=7@127.0.0.1:9090
log.dirs=/var/lib/kafka/data/kafka-log7
metadata.log.dir=/var/lib/kafka/data/kafka-log7
listener.name.controlplane-9090.ssl.keystore.certificate.chain=${strimzisecrets:shop/orders-main-7:node.crt}
listener.name.controlplane-9090.ssl.keystore.key=${strimzisecrets:shop/orders-main-7:node.key}
listener.name.controlplane-9090.ssl.keystore.type=PEM
listener.name.controlplane-9090.ssl.truststore.certificates=${strimzisecrets:shop/orders-trustbundle:cluster-ca.crt}
listener.name.controlplane-9090.ssl.truststore.type=PEM
listener.name.controlplane-9090.ssl.client.auth=required
listener.security.protocol.map=CONTROLPLANE-9090:SSL,REPLICATION-9091:PLAINTEXT
listeners=CONTROLPLANE-9090://0.0.0.0:9090,REPLICATION-9091://0.0.0.0:9091
advertised.listeners=CONTROLPLANE-9090://127.0.0.1:9090,REPLICATION-9091://127.0.0.1:9091
inter.broker.listener.name=REPLICATION-9091
config.providers=strimzisecrets
config.providers.strimzisecrets.class=io.strimzi.kafka.KubernetesSecretConfigProvider
TEXT

export KUBERNETES_SERVICE_HOST=127.0.0.1 KUBERNETES_SERVICE_PORT=6443 CASTELLAN_CGROUP_ROOT=$PWD/cgroup
export STRIMZI_DYNAMIC_HEAP_PERCENTAGE=50 STRIMZI_DYNAMIC_HEAP_MAX=5368709120 KAFKA_JVM_PERFORMANCE_OPTS='-XX:MaxGCPauseMillis=33 -XX:TieredStopAtLevel=1'
export STRIMZI_JAVA_SYSTEM_PROPERTIES='-Dfrom.user=yes -Djava.rmi.server.hostname=127.0.0.1' STRIMZI_KAFKA_GC_LOG_ENABLED=true KAFKA_JMX_EXPORTER_ENABLED=true
export STRIMZI_JMX_ENABLED=true STRIMZI_JMX_USERNAME=ann STRIMZI_JMX_PASSWORD=secret
rm -f /tmp/castellan.ready /tmp/jmx.{access,password} # This /tmp is an overlay of the machine's.
user=(setpriv --reuid 1001 --regid 0 --clear-groups)
probe() { "${user[@]}" "/opt/kafka/kafka_$1.sh" >/dev/null 2>&1; }

probe liveness; echo "live $?"
probe readiness; echo "unready $?"
"${user[@]}" castellan-entrypoint /opt/kafka/kafka_run.sh >log 2>&1 &
server=$!
until probe readiness; do
  kill -0 $server || { cat log; exit 1; }
  sleep 0.2
done
probe liveness; echo "ready $?"
curl -s --noproxy '*' --cacert crt --cert crt --key key -w '\n' https://127.0.0.1:8443/v1/broker-state/
curl -s --noproxy '*' --cacert crt -w 'without a certificate %{http_code}\n' https://127.0.0.1:8443/v1/broker-state/
curl -s --noproxy '*' http://127.0.0.1:9404/metrics | grep ^broker_state
for option in '-Xmx.*' '-Dfrom.user.*' '-XX:MaxGCPause.*' '.*authenticate.*'; do
  tr '\0' '\n' </proc/$server/cmdline | grep -x -- "$option"
done
(: </dev/tcp/127.0.0.1/9999); echo "JMX $?"
grep -o 'OPERATORS-LAYOUT broker started id=7 cluster=[^ ]*' log
grep -o 'Using Serial' log
kill $server
wait $server; echo "exit $?"
probe readiness; echo "unready $?"
