<!-- Default logging of zkCli.sh and zookeeper-shell.sh: warnings to standard error. -->
<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>[%d] %p %m \(%c\)%n</pattern>
    </encoder>
  </appender>
  <root level="${zookeeper.console.threshold:-WARN}">
    <appender-ref ref="console"/>
  </root>
</configuration>
