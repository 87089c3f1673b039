#!/usr/bin/env bash
# A step of the Dockerfile. Creates the user, and the paths that compose files and tests expect from the images that this one replaces.
set -eu
home=/opt/castellan

# Ubuntu's images already have a user and a group 1000.
groupadd --non-unique --gid 1000 castellan
useradd --non-unique --uid 1000 --gid 1000 --home-dir /var/lib/castellan --no-create-home --shell /bin/bash castellan

# Confluent's image has the tools in /usr/bin, without .sh.
for script in "$home"/bin/{castellan,connect-*,kafka-*,zk*,zookeeper-*}; do
  name=${script##*/}
  ln -sf "$script" "/usr/bin/$name"
  ln -sf "$script" "/usr/bin/${name%.sh}"
done
ln -s "$home/docker/castellan-entrypoint" "$home/docker/castellan-health" /usr/bin/

# Only bin is linked under /opt/bitnami, because the server takes a config file there for one that the user has mounted.
mkdir -p /opt/bitnami/kafka /opt/bitnami/zookeeper /etc/kafka/docker /etc/confluent/docker
ln -s "$home" /opt/kafka
ln -s "$home" /opt/zookeeper
ln -s "$home/bin" /opt/bitnami/kafka/bin
ln -s "$home/bin" /opt/bitnami/zookeeper/bin
for link in /etc/kafka/docker/run /etc/confluent/docker/run /usr/bin/start-kafka.sh; do
  ln -s "$home/docker/castellan-docker-run" "$link"
done

# Testcontainers edits these two scripts of Confluent's image. Nothing runs them here.
touch /etc/confluent/docker/ensure /etc/confluent/docker/configure
chown castellan: /etc/confluent/docker /etc/confluent/docker/ensure /etc/confluent/docker/configure

printf '%s\n' '# Lets "zkServer.sh status" find the server. The server itself is configured by environment variables.' \
  clientPort=2181 dataDir=/var/lib/castellan/zookeeper >"$home/conf/zoo.cfg"

# A new volume takes the owner and mode of its mount point in the image, and the container may run under any uid.
install -d -o castellan -g root -m 1777 \
  /var/lib/castellan \
  /var/lib/kafka /var/lib/kafka/data /var/lib/zookeeper /var/lib/zookeeper/data /var/lib/zookeeper/log \
  /tmp/kafka-logs /tmp/kraft-combined-logs \
  /bitnami /bitnami/kafka /bitnami/zookeeper \
  /data /datalog /kafka /opt/zookeeper-3.4.13/data
