# The servers' logging in the format of Kafka 4. Files roll at 100 MB, and ten of each are kept.
# It applies once you edit it, or name it in KAFKA_LOG4J_OPTS. See docs/reference/logging.md.
Configuration:
  Properties:
    Property:
      - name: logPattern
        value: "[%d] %p %m (%c)%n"

  Loggers:
    Root:
      level: INFO
      AppenderRef:
        - ref: STDOUT
        - ref: KafkaAppender
    Logger:
      - name: kafka
        level: INFO
      - name: org.apache.kafka
        level: INFO
      - name: org.apache.kafka.controller
        level: INFO
        additivity: false
        AppenderRef: {ref: ControllerAppender}
      # DEBUG has every partition.
      - name: state.change.logger
        level: INFO
        additivity: false
        AppenderRef: {ref: StateChangeAppender}
      - name: org.apache.kafka.storage.internals.log.LogCleaner
        level: INFO
        additivity: false
        AppenderRef: {ref: CleanerAppender}
      # INFO has the denied requests, and DEBUG the allowed ones too.
      - name: kafka.authorizer.logger
        level: INFO
        additivity: false
        AppenderRef: {ref: AuthorizerAppender}
      # DEBUG has every request.
      - name: kafka.request.logger
        level: WARN
        additivity: false
        AppenderRef: {ref: RequestAppender}

  Appenders:
    Console:
      name: STDOUT
      PatternLayout: {pattern: "${logPattern}"}
    RollingFile:
      - name: KafkaAppender
        fileName: ${sys:kafka.logs.dir}/server.log
        filePattern: ${sys:kafka.logs.dir}/server.log.%i
        PatternLayout: {pattern: "${logPattern}"}
        SizeBasedTriggeringPolicy: {size: 100MB}
        DefaultRolloverStrategy: {max: 10}
      - name: ControllerAppender
        fileName: ${sys:kafka.logs.dir}/controller.log
        filePattern: ${sys:kafka.logs.dir}/controller.log.%i
        PatternLayout: {pattern: "${logPattern}"}
        SizeBasedTriggeringPolicy: {size: 100MB}
        DefaultRolloverStrategy: {max: 10}
      - name: StateChangeAppender
        fileName: ${sys:kafka.logs.dir}/state-change.log
        filePattern: ${sys:kafka.logs.dir}/state-change.log.%i
        PatternLayout: {pattern: "${logPattern}"}
        SizeBasedTriggeringPolicy: {size: 100MB}
        DefaultRolloverStrategy: {max: 10}
      - name: CleanerAppender
        fileName: ${sys:kafka.logs.dir}/log-cleaner.log
        filePattern: ${sys:kafka.logs.dir}/log-cleaner.log.%i
        PatternLayout: {pattern: "${logPattern}"}
        SizeBasedTriggeringPolicy: {size: 100MB}
        DefaultRolloverStrategy: {max: 10}
      - name: AuthorizerAppender
        fileName: ${sys:kafka.logs.dir}/kafka-authorizer.log
        filePattern: ${sys:kafka.logs.dir}/kafka-authorizer.log.%i
        PatternLayout: {pattern: "${logPattern}"}
        SizeBasedTriggeringPolicy: {size: 100MB}
        DefaultRolloverStrategy: {max: 10}
      - name: RequestAppender
        fileName: ${sys:kafka.logs.dir}/kafka-request.log
        filePattern: ${sys:kafka.logs.dir}/kafka-request.log.%i
        PatternLayout: {pattern: "${logPattern}"}
        SizeBasedTriggeringPolicy: {size: 100MB}
        DefaultRolloverStrategy: {max: 10}
