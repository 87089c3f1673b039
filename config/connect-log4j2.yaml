# The logging of Kafka Connect workers in the format of Kafka 4.
# It applies once you edit it, or name it in KAFKA_LOG4J_OPTS. See docs/reference/tools.md.
Configuration:
  Loggers:
    Root:
      level: INFO
      AppenderRef:
        - ref: STDOUT
  Appenders:
    Console:
      name: STDOUT
      target: SYSTEM_OUT
      PatternLayout: {pattern: "[%d] %p %X{connector.context}%m (%c)%n"}
