#!/usr/bin/env bash
# A step of the Dockerfile. Creates the user, and the paths that compose files and tests expect from the images that this one replaces.
set -eu
home=/opt/castellan

# Ubuntu's images already have a user and a group 1000.
groupadd --non-unique --gid 1000 castellan
useradd --non-unique --uid 1000 --gid 1000 --home-dir /var/lib/castellan --no-create-home --shell /bin/bash castellan
# For "user: rabbitmq", "chown zookeeper" and the like.
groupadd --non-unique --gid 1000 rabbitmq
useradd --non-unique --uid 1000 --gid 1000 --home-dir /var/lib/rabbitmq --no-create-home --shell /bin/bash rabbitmq
groupadd --non-unique --gid 1000 zookeeper
useradd --non-unique --uid 1000 --gid 1000 --home-dir /var/lib/zookeeper --no-create-home --shell /bin/bash zookeeper

# Confluent's image has the tools in /usr/bin, without .sh.
for script in "$home"/bin/{castellan,connect-*,kafka-*,schema-registry-*,zk*,zookeeper-*}; do
  name=${script##*/}
  ln -sf "$script" "/usr/bin/$name"
  ln -sf "$script" "/usr/bin/${name%.sh}"
done
ln -sf "$home/docker/castellan-zookeeper" /usr/bin/zkServer.sh
ln -s "$home"/docker/castellan-{entrypoint,health,rollout} /usr/bin/
ln -sf "$home"/docker/{cub,dub} /usr/local/bin/

# Only bin is linked under /opt/bitnami, because the server takes a config file there for one that the user has mounted.
mkdir -p /opt/bitnami/{kafka,zookeeper} /opt/bitnami/scripts/{kafka,zookeeper} /docker-entrypoint-initdb.d
ln -s "$home" /opt/zookeeper
ln -s "$home/bin" /opt/bitnami/kafka/bin
ln -s "$home/bin" /opt/bitnami/zookeeper/bin
# Start scripts write to these directories. /opt/kafka is not a link, because the installation must stay read-only.
install -d -o castellan -g root -m 775 /opt/kafka /opt/bitnami/kafka/config /etc/kafka /etc/kafka/{docker,secrets} /etc/confluent/docker \
  /etc/schema-registry /etc/schema-registry/secrets
ln -s "$home"/* /opt/kafka/
for name in run liveness readiness; do
  ln -s "$home/docker/castellan-strimzi" "/opt/kafka/kafka_$name.sh"
done

for link in /etc/{kafka,confluent}/docker/{run,launch} /usr/bin/start-kafka.sh /opt/bitnami/scripts/{kafka,zookeeper}/run.sh /run.sh; do
  ln -s "$home/docker/castellan-docker-run" "$link"
done
for link in /opt/bitnami/scripts/{kafka,zookeeper}/entrypoint.sh /entrypoint.sh /docker-entrypoint.sh /__cacert_entrypoint.sh; do
  ln -s "$home/docker/castellan-entrypoint" "$link"
done

# Users source, edit and append to these scripts of Confluent's image, so they are plain files without "exec".
for name in bash-config configure ensure; do
  printf '%s\n' '#!/usr/bin/env bash' >"/etc/confluent/docker/$name"
done
printf '%s\n' "$home/docker/castellan-configure || exit" >>/etc/confluent/docker/configure
chown castellan:root /etc/confluent/docker/{bash-config,configure,ensure}
chmod 775 /etc/confluent/docker/{bash-config,configure,ensure}

printf '%s\n' '# Lets "zkServer.sh status" find the server. The server itself is configured by environment variables.' \
  clientPort=2181 dataDir=/var/lib/castellan/zookeeper >"$home/conf/zoo.cfg"
cat >"$home/conf/zookeeper-env.sh" <<'TEXT'
# As in the official ZooKeeper image, the scripts use /conf, once it has a zoo.cfg with a data directory and a client port.
if grep -qs '^[[:blank:]]*dataDir' /conf/zoo.cfg && grep -qE '^[^#]*([cC]lientPort|dynamicConfigFile|;)' /conf/zoo.cfg; then
  ZOOCFGDIR=/conf
  for file in /conf/zookeeper-env.sh /conf/java.env; do
    [ ! -f "$file" ] || . "$file"
  done
fi
TEXT

install -d -o castellan -g root -m 775 /etc/rabbitmq /etc/rabbitmq/conf.d
mkdir -p /opt/rabbitmq/sbin
for script in "$home"/bin/rabbitmq*; do
  ln -sf "$home/docker/castellan-rabbitmq" "/usr/bin/${script##*/}"
  ln -s "$home/docker/castellan-rabbitmq" "/opt/rabbitmq/sbin/${script##*/}"
done
ln -sf "$home/docker/castellan-entrypoint" /usr/local/bin/docker-entrypoint.sh
printf '%s\n' "# A container's clients never come from its loopback interface." 'loopback_users.guest = false' >/etc/rabbitmq/conf.d/10-defaults.conf
echo '[rabbitmq_management,rabbitmq_prometheus].' >/etc/rabbitmq/enabled_plugins
chown castellan:root /etc/rabbitmq/{enabled_plugins,conf.d/10-defaults.conf}
chmod 664 /etc/rabbitmq/{enabled_plugins,conf.d/10-defaults.conf}

# A new volume takes the owner and mode of its mount point in the image, and the container may run under any uid.
install -d -o castellan -g root -m 1777 \
  /var/lib/castellan /var/lib/rabbitmq /var/log/rabbitmq \
  /var/lib/kafka /var/lib/kafka/data /var/lib/zookeeper /var/lib/zookeeper/data /var/lib/zookeeper/log \
  /tmp/kafka-logs /tmp/kraft-combined-logs \
  /bitnami /bitnami/kafka /bitnami/zookeeper \
  /conf /logs /data /datalog /kafka /opt/zookeeper-3.4.13/data
