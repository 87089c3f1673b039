# The logging of the client tools in the format of Kafka 4.
# It applies once you edit it, or name it in KAFKA_LOG4J_OPTS. See docs/reference/tools.md.
Configuration:
  Loggers:
    Root:
      level: WARN
      AppenderRef:
        - ref: STDERR
  Appenders:
    Console:
      name: STDERR
      target: SYSTEM_ERR
      PatternLayout: {pattern: "[%d] %p %m (%c)%n"}
