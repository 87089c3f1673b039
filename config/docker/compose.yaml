# One node with ZooKeeper and a broker:
#   docker compose -f config/docker/compose.yaml up --wait
# Programs on this machine connect to localhost:9092 and localhost:2181, other containers to castellan:19092 and castellan:2181.
# No listener authenticates its clients, so the ports are published on the loopback interface only.
name: castellan

services:
  castellan:
    image: castellan:0.6.0
    build:
      context: ../..
      dockerfile: config/docker/Dockerfile
    ports:
      - 127.0.0.1:2181:2181
      - 127.0.0.1:9092:9092
    environment:
      ZOOKEEPER_CLIENT_PORT: 2181
      KAFKA_BROKER_ID: 1
      KAFKA_ZOOKEEPER_CONNECT: localhost:2181
      KAFKA_LISTENERS: DOCKER://:19092,HOST://:9092
      KAFKA_ADVERTISED_LISTENERS: DOCKER://castellan:19092,HOST://localhost:9092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: DOCKER:PLAINTEXT,HOST:PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: DOCKER
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: 1
      KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: 1
      KAFKA_SHARE_COORDINATOR_STATE_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_SHARE_COORDINATOR_STATE_TOPIC_MIN_ISR: 1
      KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: 0
    volumes:
      - data:/var/lib/castellan
    read_only: true
    tmpfs: [/tmp]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    mem_limit: 1g
    stop_grace_period: 1m

volumes:
  data:
