<!-- For Apache releases that use Logback. Logs go to standard error, so that standard output holds only the output of the tool. -->
<configuration>
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{ISO8601} %p [%t] %c{1} %m%n</pattern>
    </encoder>
  </appender>
  <logger name="org.apache.zookeeper.audit.Slf4jAuditLogger" level="INFO"/>
  <root level="${castellan.stock.log}">
    <appender-ref ref="stderr"/>
  </root>
</configuration>
