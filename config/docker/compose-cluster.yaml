# Three nodes, each a ZooKeeper ensemble member and a broker:
#   docker compose -f config/docker/compose-cluster.yaml up --wait
# Programs on this machine connect to localhost:9092-9094 and localhost:2181-2183, other containers to castellan-N:19092 and
# castellan-N:2181. No listener authenticates its clients, so the ports are published on the loopback interface only.
# A node is healthy only with a quorum, so the nodes must not depend on each other's health.
name: castellan-cluster

x-node: &node
  image: castellan:0.6.0
  pull_policy: never # the first node builds it
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  mem_limit: 1g
  stop_grace_period: 1m
  healthcheck: # healthy means that the next node may be stopped
    test: [CMD, castellan-health, in-sync]

x-environment: &environment
  ZOO_SERVERS: server.1=castellan-1:2888:3888;2181 server.2=castellan-2:2888:3888;2181 server.3=castellan-3:2888:3888;2181
  KAFKA_ZOOKEEPER_CONNECT: localhost:2181
  KAFKA_LISTENERS: DOCKER://:19092,HOST://:9092
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: DOCKER:PLAINTEXT,HOST:PLAINTEXT
  KAFKA_INTER_BROKER_LISTENER_NAME: DOCKER
  KAFKA_DEFAULT_REPLICATION_FACTOR: 3
  KAFKA_MIN_INSYNC_REPLICAS: 2
  KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 3
  KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: 3
  KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: 2
  KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: 0

services:
  castellan-1:
    <<: *node
    build:
      context: ../..
      dockerfile: config/docker/Dockerfile
    ports:
      - 127.0.0.1:2181:2181
      - 127.0.0.1:9092:9092
    environment:
      <<: *environment
      ZOO_MY_ID: 1
      KAFKA_BROKER_ID: 1
      KAFKA_ADVERTISED_LISTENERS: DOCKER://castellan-1:19092,HOST://localhost:9092
    volumes:
      - data-1:/var/lib/castellan

  castellan-2:
    <<: *node
    ports:
      - 127.0.0.1:2182:2181
      - 127.0.0.1:9093:9092
    environment:
      <<: *environment
      ZOO_MY_ID: 2
      KAFKA_BROKER_ID: 2
      KAFKA_ADVERTISED_LISTENERS: DOCKER://castellan-2:19092,HOST://localhost:9093
    volumes:
      - data-2:/var/lib/castellan

  castellan-3:
    <<: *node
    ports:
      - 127.0.0.1:2183:2181
      - 127.0.0.1:9094:9092
    environment:
      <<: *environment
      ZOO_MY_ID: 3
      KAFKA_BROKER_ID: 3
      KAFKA_ADVERTISED_LISTENERS: DOCKER://castellan-3:19092,HOST://localhost:9094
    volumes:
      - data-3:/var/lib/castellan

volumes:
  data-1:
  data-2:
  data-3:
