# One node in place of rabbitmq:management:
#   AMQP_PASSWORD=… docker compose -f config/docker/compose-amqp.yaml up --wait
# Programs on this machine connect to localhost:5672, other containers to rabbitmq:5672. The pages are at http://localhost:15672/.
# To serve AMQP beside Kafka instead, add CASTELLAN_AMQP_ENABLE: "true" and these two ports to compose.yaml.
name: castellan-amqp

services:
  rabbitmq:
    image: castellan:0.6.0-rabbitmq
    build:
      context: ../..
      dockerfile: config/docker/Dockerfile
      target: rabbitmq
    # The node's name, and so its data directory, contains the host name.
    hostname: rabbitmq
    ports:
      - 127.0.0.1:5672:5672
      - 127.0.0.1:15672:15672
    environment:
      RABBITMQ_DEFAULT_USER: admin
      RABBITMQ_DEFAULT_PASS: ${AMQP_PASSWORD:?Set AMQP_PASSWORD to the password of the user admin}
    volumes:
      - data:/var/lib/rabbitmq
    mem_limit: 1g
    stop_grace_period: 1m

volumes:
  data:
