package io.castellan.server.logging;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.read.ListAppender;
import io.castellan.server.logging.config.LogConfigException;
import io.castellan.server.logging.config.LogConfigFinder;
import io.castellan.server.logging.config.LogSetup;
import io.castellan.server.logging.config.LoggingFile;
import io.castellan.testing.Await;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.xml.sax.SAXParseException;

/** Tests operators' logging files, from finding one to the lines and archives that result. */
class LogConfigTest {
  private static final String SERVER = "io.castellan.server.";
  private static final long HOUR_MS = 3_600_000;
  private static final long NOON_MS =
      LocalDateTime.of(2026, 1, 20, 12, 0)
          .atZone(ZoneId.systemDefault())
          .toInstant()
          .toEpochMilli();

  /** One configuration in each format. */
  private static final Map<String, String> ROUTING =
      Map.of(
          "log4j.properties",
          """
          format=%p %m (%c{1})%n
          log4j.rootLogger=WARN, main
          log4j.appender.main=org.apache.log4j.FileAppender
          log4j.appender.main.File=${out}/main
          log4j.appender.main.Threshold=INFO
          log4j.appender.main.layout=org.apache.log4j.PatternLayout
          log4j.appender.main.layout.ConversionPattern=${format}
          log4j.appender.own=org.apache.log4j.DailyRollingFileAppender
          log4j.appender.own.File=${out}/own
          log4j.appender.own.layout=org.apache.log4j.PatternLayout
          log4j.appender.own.layout.ConversionPattern=%c %m\\n
          log4j.appender.unused=org.apache.log4j.net.SocketAppender
          log4j.logger.kafka=DEBUG
          log4j.logger.kafka.controller=TRACE, \\
            own
          log4j.additivity.kafka.controller=false\s
          log4j.logger.state.change.logger=INFO, own
          """,
          "log4j.xml",
          """
          <!DOCTYPE log4j:configuration SYSTEM "log4j.dtd">
          <log4j:configuration xmlns:log4j="http://jakarta.apache.org/log4j/" threshold="all" debug="false">
            <appender name="main" class="org.apache.log4j.RollingFileAppender">
              <param name="File" value="${out}/main"/><param name="MaxFileSize" value="1MB"/>
              <layout class="org.apache.log4j.PatternLayout">
                <param name="ConversionPattern" value="%p %m (%c{1})%n"/>
              </layout>
              <filter class="org.apache.log4j.varia.LevelRangeFilter"><param name="LevelMin" value="INFO"/></filter>
            </appender>
            <appender name="own" class="org.apache.log4j.FileAppender">
              <param name="File" value="${out}/own"/>
              <layout class="org.apache.log4j.PatternLayout"><param name="ConversionPattern" value="%c %m%n"/></layout>
            </appender>
            <category name="kafka"><priority value="debug"/></category>
            <logger name="kafka.controller" additivity="false"><level value="trace"/><appender-ref ref="own"/></logger>
            <logger name="state.change.logger"><level value="info"/><appender-ref ref="own"/></logger>
            <root><priority value="warn"/><appender-ref ref="main"/></root>
          </log4j:configuration>
          """,
          "log4j2.yaml",
          """
          Configuration:
            Properties:
              Property:
                - {name: out, value: overridden}
                - {name: format, value: "%p %m (%c{1})%n"}
            Appenders:
              File:
                - name: main
                  fileName: ${sys:out}/main
                  PatternLayout: {Pattern: "${format}"}
                  ThresholdFilter: {level: INFO}
                - name: own
                  fileName: ${sys:out}/own
                  PatternLayout: {pattern: "%c %m%n"}
            Loggers:
              Root:
                level: ${env:UNSET:-warn}
                AppenderRef: [{ref: main}]
              Logger:
                - {name: kafka, level: DEBUG}
                - name: org.apache.kafka.controller
                  level: TRACE
                  additivity: false
                  AppenderRef: {ref: own}
                - {name: state.change.logger, level: INFO, AppenderRef: {ref: own}}
          """,
          "log4j2.properties",
          """
          name = Broker
          property.line.format = %p %m (%c{1})%n
          appender.a.type = File
          appender.a.name = main
          appender.a.fileName = ${sys:out}/main
          appender.a.layout.type = PatternLayout
          appender.a.layout.pattern = ${line.format}
          appender.a.filter.1.type = ThresholdFilter
          appender.a.filter.1.level = info
          appender.b.type = File
          appender.b.name = own
          appender.b.fileName = ${sys:out}/own
          appender.b.layout.type = PatternLayout
          appender.b.layout.pattern = %c %m%n
          rootLogger = WARN, main
          logger.k.name = kafka
          logger.k.level = DEBUG
          logger.c.name = kafka.controller
          logger.c.level = TRACE
          logger.c.additivity = false
          logger.c.appenderRefs = x
          logger.c.appenderRef.x.ref = own
          logger.s.name = state.change.logger
          logger.s = INFO, own
          """,
          "log4j2.xml",
          """
          <Configuration status="WARN"><Appenders>
            <File name="main" fileName="${sys:out}/main"><PatternLayout pattern="%p %m (%c{1})%n"/></File>
            <File name="own" fileName="${sys:out}/own"><PatternLayout pattern="%c %m%n"/></File>
          </Appenders><Loggers>
            <Root level="warn"><AppenderRef ref="main" level="info"/></Root>
            <Logger name="kafka" level="debug"/>
            <Logger name="kafka.controller" level="trace" additivity="false"><AppenderRef ref="own"/></Logger>
            <Logger name="state.change.logger" level="info"><AppenderRef ref="own"/></Logger>
          </Loggers></Configuration>
          """,
          "logback.xml",
          """
          <configuration>
            <property name="out" value="${out:-.}"/>
            <property name="state" value="INFO, own"/>
            <appender name="file" class="ch.qos.logback.core.FileAppender">
              <File>${out}/main</File>
              <encoder><pattern>%p %m \\(%c{0}\\)%n</pattern><charset>UTF-8</charset></encoder>
              <filter class="ch.qos.logback.classic.filter.ThresholdFilter"><level>INFO</level></filter>
            </appender>
            <appender name="main" class="ch.qos.logback.classic.AsyncAppender">
              <appender-ref ref="file"/>
            </appender>
            <appender name="own" class="ch.qos.logback.core.FileAppender">
              <file>${out}/own</file><encoder><pattern>%logger %msg%n</pattern></encoder>
            </appender>
            <logger name="kafka"><level value="DEBUG"/></logger>
            <logger name="kafka.controller" level="ALL" additivity="false"><appender-ref ref="own"/></logger>
            <logger name="state.change.logger" level="${state}"><appender-ref ref="own"/></logger>
            <root level="WARN"><appender-ref ref="main"/></root>
          </configuration>
          """);

  /** A short queue before the console in each format. */
  private static final Map<String, String> NON_BLOCKING =
      Map.of(
          "log4j.properties",
          """
          log4j.rootLogger=INFO, q
          log4j.appender.q=org.apache.log4j.AsyncAppender
          log4j.appender.q.Blocking=false
          log4j.appender.q.BufferSize=4
          log4j.appender.q.appender-ref=c
          log4j.appender.c=org.apache.log4j.ConsoleAppender
          log4j.appender.c.Follow=true
          log4j.appender.c.layout=org.apache.log4j.SimpleLayout
          """,
          "log4j.xml",
          """
          <log4j:configuration>
            <appender name="c" class="org.apache.log4j.ConsoleAppender"><param name="Follow" value="true"/></appender>
            <appender name="q" class="org.apache.log4j.AsyncAppender">
              <param name="Blocking" value="false"/><param name="BufferSize" value="4"/><appender-ref ref="c"/>
            </appender>
            <root><appender-ref ref="q"/></root>
          </log4j:configuration>
          """,
          "log4j2.yaml",
          """
          Configuration:
            Appenders:
              Console: {name: c, follow: true}
              Async: {name: q, blocking: false, bufferSize: 4, AppenderRef: {ref: c}}
            Loggers:
              Root: {level: info, AppenderRef: {ref: q}}
          """,
          "log4j2.properties",
          """
          rootLogger = INFO, q
          appender.c.type = Console
          appender.c.name = c
          appender.c.follow = true
          appender.q.type = Async
          appender.q.name = q
          appender.q.blocking = false
          appender.q.bufferSize = 4
          appender.q.to.type = AppenderRef
          appender.q.to.ref = c
          """,
          "log4j2.xml",
          """
          <Configuration><Appenders><Console name="c" follow="true"/>
            <Async name="q" blocking="false" bufferSize="4"><AppenderRef ref="c"/></Async>
          </Appenders><Loggers><Root level="info"><AppenderRef ref="q"/></Root></Loggers></Configuration>
          """,
          "logback.xml",
          """
          <configuration>
            <appender name="c" class="ch.qos.logback.core.ConsoleAppender"><encoder><pattern>%m%n</pattern></encoder></appender>
            <appender name="q" class="ch.qos.logback.classic.AsyncAppender">
              <neverBlock>true</neverBlock><queueSize>4</queueSize><appender-ref ref="c"/>
            </appender>
            <root><appender-ref ref="q"/></root>
          </configuration>
          """);

  private final LoggerContext context = new LoggerContext();
  private final ApacheLoggers apache = new ApacheLoggers(true);
  private final LoggerLevels levels = new LoggerLevels(context, apache);
  private final LogBridge bridge = new LogBridge(context, apache);
  private final List<String> problems = new CopyOnWriteArrayList<>();
  private boolean closed;
  private final Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
  @TempDir Path dir;
  private Path out;

  @BeforeEach
  void install() {
    out = dir.resolve("my logs (1)");
    context.setMDCAdapter(new LogbackMDCAdapter());
    LogSanitizer.install(context, null);
    root.addAppender(bridge);
    System.setProperty("out", out.toString());
  }

  @AfterEach
  void close() {
    if (!closed) {
      closed = true;
      bridge.outputs().closer().run();
    }
    System.clearProperty("out");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "log4j.properties",
        "log4j.xml",
        "log4j2.yaml",
        "log4j2.properties",
        "log4j2.xml",
        "logback.xml"
      })
  void everyFormatRoutesByApachesNames(String name) throws IOException {
    assertEquals(List.of(), use(name, ROUTING.getOrDefault(name, "")));

    logger("kafka.log.PartitionLog").info("rolled");
    logger("kafka.log.PartitionLog").debug("below the threshold");
    logger("zk.ZooKeeperServer").info("below the level");
    logger("kafka.zk.controller.ControllerElector").trace("elected");
    logger("kafka.partition.StateChangeLogger").info("leader");

    assertEquals(
        Map.of(
            "main", "INFO rolled (PartitionLog)\nINFO leader (logger)\n",
            "own", "kafka.controller.KafkaController elected\nstate.change.logger leader\n"),
        files());
  }

  @ParameterizedTest
  @CsvSource({
    "kafka=DEBUG, kafka.handler.fetch.FetchHandler, DEBUG",
    "kafka=DEBUG, Castellan, DEBUG",
    "kafka=DEBUG, amqp.AmqpServer, INFO",
    "kafka=DEBUG, zk.ZooKeeperServer, INFO",
    "kafka=WARN org.apache.kafka=DEBUG, kafka.raft.core.RaftNode, DEBUG",
    "kafka=WARN org.apache.kafka=DEBUG, kafka.partition.Partition, WARN",
    "kafka=WARN, kafka.partition.StateChangeLogger, INFO",
    "org.apache.zookeeper=WARN, zk.quorum.QuorumPeer, WARN",
    "org.apache.zookeeper=WARN, zkclient.ZkClientSession, WARN",
    "org.apache.zookeeper=WARN, Castellan, INFO",
    "kafka.log=WARN org.apache.kafka.storage.internals.log.LogCleaner=DEBUG, kafka.partition.cleaner.CompactionTask, DEBUG",
    "kafka=WARN io.castellan=DEBUG, kafka.log.PartitionLog, DEBUG",
    "kafka.controller=WARN io.castellan=DEBUG, kafka.kraft.controller.ClusterControl, WARN",
    "kafka=DEBUG kafka=, kafka.log.PartitionLog, INFO",
    "kafka=WARN root=DEBUG, zk.ZooKeeperServer, DEBUG",
    "kafka=INFO root=DEBUG, kafka.log.PartitionLog, INFO",
  })
  void levelsOfApachesLoggersApply(String changes, String logger, String expected) {
    levels.set("root", Level.INFO);
    for (String change : changes.split(" ", -1)) {
      String[] pair = change.split("=", -1);
      levels.set(pair[0], Level.toLevel(pair[1], null));
    }

    assertEquals(expected, logger(logger).getEffectiveLevel().toString());
  }

  @Test
  void sharedCodeIsZooKeepersInAProcessWithoutKafka() {
    levels.replace(Map.of("root", Level.INFO, "org.apache.zookeeper", Level.WARN));
    levels.rename(new ApacheLoggers(false));

    assertEquals(Level.WARN, logger("Castellan").getEffectiveLevel());
    assertEquals(Level.WARN, logger("tls.TlsContext").getEffectiveLevel());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          log4j   | %d{ISO8601} %-5p[%5.3m] %c{2} %%%x | 2026-01-20 12:00:00,789 WARN [ext] log.PartitionLog %
          log4j2  | %d{ISO8601} %.-1level %c{1.} %X{a} | 2026-01-20T12:00:00,789 W i.c.s.k.l.PartitionLog
          log4j2  | %d{HH:mm}Z %notEmpty{[%X{a}]}%mX   | 12:00Z textX
          log4j2  | %replace{%m %p}{t(e)}{$1}          | ext WARN
          logback | %d{HH:mm:ss,SSS} %logger{1} \\(%m\\) | 12:00:00,789 i.c.s.k.l.PartitionLog (text)
          logback | %-12(%p:%m){}%replace(%m){'[xt]', ','} | WARN:text   ,e,,
          log4j2  | %d{ss.nnnnnnnnn} %d{DEFAULT_MICROS} | 00.789123456 2026-01-20 12:00:00,789123
          log4j2  | %X %level{lowerCase=true} %p{WARN=WARNING} %p{length=1} | {} warn WARNING W
          log4j2  | %c{1.2.*} %threadPriority %equals{%marker}{}{-}%map | i.ca.server.kafka.log.PartitionLog 5 -
          logback | %d{uuuu ss.SSSSSS nnnnnnnnn} %contextName | 2026 00.789000 789000000 default
          logback | %d{xxx, UTC}                       | +00:00
          """)
  void patternsHaveTheirDialectsMeaning(String dialect, String pattern, String line)
      throws IOException {
    assertEquals(List.of(), usePattern(dialect, pattern));

    write("text", Instant.ofEpochMilli(NOON_MS).plusNanos(789_123_456));

    assertEquals(line, text("log").strip());
  }

  @ParameterizedTest
  @CsvSource({"log4j, 1", "log4j2, 1", "logback, 0"})
  void callerIsTheCodeThatLogs(String dialect, int length) throws IOException {
    usePattern(dialect, "%C{" + length + "}.%M%X{myid};");
    bridge.identify(apache, Map.of("myid", "7"));

    logger("Node").info("plain");
    logger("Node").info("{}", "escaped\n");

    assertEquals("LogConfigTest.callerIsTheCodeThatLogs7;".repeat(2), text("log"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"log4j", "log4j2", "logback"})
  void usersTextStaysText(String dialect) throws IOException {
    usePattern(dialect, "{\"m\":\"%m\",\"e\":\"%throwable\"}%n");
    String text = "a\n\",\"b\":\"${sys:out} %p";

    logger("Node").warn("{}", text, frameless(new IOException("x\n\"y")));
    context.getLogger("some.library").warn(text);

    String start = "{\"m\":\"a\\\\n\\\",\\\"b\\\":\\\"${sys:out} %p\",\"e\":\"";
    assertEquals(start + "java.io.IOException: x\\\\n\\\"y\\n\"}\n" + start + "\"}\n", text("log"));
  }

  @Test
  void fieldThatAJsonPatternEscapesItselfIsEscapedOnce() throws IOException {
    usePattern("log4j2", "{\"a\":\"%enc{%m}{JSON}\"%notEmpty{,\"b\":\"%.1m\"}}");

    logger("Node").warn("x\"");

    assertEquals("{\"a\":\"x\\\"\",\"b\":\"\\\"\"}", text("log"));
  }

  @ParameterizedTest
  @CsvSource({
    "log4j, %m%n",
    "log4j2, %m%n",
    "log4j2, %m%n%xEx",
    "logback, %m%n",
    "logback, %m%n%rEx"
  })
  void everyMessageOfAStackTraceIsEscaped(String dialect, String pattern) throws IOException {
    usePattern(dialect, pattern);
    Exception cause = new IOException("clean");
    Exception cyclic = new IllegalStateException("a\nforged", cause);
    cause.initCause(cyclic);
    cause.addSuppressed(new IOException("b\nforged"));

    context.getLogger("some.library").warn("failed", cyclic);
    // Only its toString() has the line break.
    logger("Node").warn("failed", new SAXParseException("clean", "c\nforged", null, 1, 1));

    String log = text("log");
    assertFalse(log.contains("\nforged"), log);
    for (String start : List.of("java.lang.IllegalStateException: a", "IOException: b", ": c")) {
      assertTrue(log.contains(start + "\\nforged"), log);
    }
    assertTrue(log.contains("everyMessageOfAStackTraceIsEscaped"), log);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "log4j.properties",
        "log4j.xml",
        "log4j2.yaml",
        "log4j2.properties",
        "log4j2.xml",
        "logback.xml"
      })
  void stalledConsoleBehindANonBlockingQueueStopsNobody(String name) throws IOException {
    CompletableFuture<Boolean> stalled = new CompletableFuture<>();
    CompletableFuture<Boolean> released = new CompletableFuture<>();
    PrintStream collector =
        new PrintStream(
            new OutputStream() {
              @Override
              public void write(int b) {
                stalled.complete(true);
                released.join();
              }
            },
            true,
            UTF_8);
    assertEquals(List.of(), use(name, NON_BLOCKING.getOrDefault(name, "")));
    var fallback = ProcessLog.queuedConsole(context);
    root.addAppender(fallback);
    PrintStream stdout = System.out;
    PrintStream stderr = System.err;
    System.setOut(collector);
    System.setErr(collector);
    try {
      assertTimeoutPreemptively(
          Await.scaledTimeout(30),
          () -> {
            logger("Node").error("first");
            stalled.get();
            for (int i = 0; i < 20; i++) {
              logger("Node").error("more");
            }
            LogNotices.print("the queue is full");
          });
    } finally {
      released.complete(true);
      fallback.stop();
      System.setOut(stdout);
      System.setErr(stderr);
    }
  }

  @Test
  void asynchronousLoggerWritesItsQueueWhenItIsClosed() throws IOException {
    use(
        "log4j2.xml",
        """
        <Configuration><Appenders><File name="a" fileName="${sys:out}/log" immediateFlush="false"/></Appenders>
        <Loggers><AsyncRoot level="info"><AppenderRef ref="a"/></AsyncRoot></Loggers></Configuration>
        """);

    Collections.nCopies(100, "line").forEach(logger("Node")::info);

    assertEquals(Map.of("log", "line\n".repeat(100)), files());
  }

  @Test
  void log4j2RollsCompressesAndDeletes() throws IOException {
    old("log-other");
    use(
        "log4j2.yaml",
        """
        Configuration:
          Appenders:
            RollingFile:
              name: a
              fileName: ${sys:out}/log
              filePattern: ${sys:out}/log-%i.gz
              PatternLayout: {pattern: "%m"}
              SizeBasedTriggeringPolicy: {size: 1}
              DefaultRolloverStrategy:
                max: 2
                Delete: {basePath: "${sys:out}", IfLastModified: {age: P7D}}
          Loggers:
            Root: {level: info, AppenderRef: {ref: a}}
        """);

    Stream.of("11", "22", "33", "44").forEach(logger("Node")::info);

    assertEquals(Map.of("log", "44", "log-1.gz", "22", "log-2.gz", "33"), files());
  }

  @Test
  void logConfigOfAProgramRollsAndDeletesOnlyItsArchives() throws IOException {
    old("log-1999-1.gz");
    old("log-1999-keep");
    ArchivePattern pattern = new ArchivePattern(out + "/log-%d{yyyy, UTC}-%i.gz");
    var rollover =
        new LogConfig.Rollover(
            pattern, true, 1, false, 1, 2, true, ArchiveRetention.olderThan(HOUR_MS));
    var output =
        new LogConfig.Output(
            Set.of(Level.INFO),
            (event, logger) -> event.getFormattedMessage(),
            new LogConfig.FileTarget(out.resolve("log"), true, rollover));
    LogConfig config =
        new LogConfig(
            dir, Map.of("root", new LogConfig.Route(null, List.of(output), true)), 0, List.of());
    bridge.route(new LogConfigAdapter().open(config, problems), null);

    Stream.of("11", "22", "33", "44").forEach(logger("Node")::info);
    logger("Node").warn("of another level");

    assertEquals(List.of("44", "old", "33", "22"), List.copyOf(files().values()));
    assertEquals(Duration.ofDays(366), pattern.period());
    assertTrue(pattern.hasIndex());
  }

  @Test
  void whatIsMissingIsNamedAndTheRestApplies() throws IOException {
    use(
        "log4j.properties",
        """
        log4j.rootLogger=INFO, jms, a, typo, unwritable
        log4j.logger.kafka=INFO, a
        log4j.appender.jms=org.apache.log4j.net.JMSAppender
        log4j.appender.a=org.apache.log4j.rolling.RollingFileAppender
        log4j.appender.a.RollingPolicy=org.apache.log4j.rolling.TimeBasedRollingPolicy
        log4j.appender.a.RollingPolicy.ActiveFileName=${out}/log
        log4j.appender.a.layout=org.apache.log4j.SimpleLayout
        log4j.appender.unwritable=org.apache.log4j.FileAppender
        log4j.appender.unwritable.File=${out}/log/below
        """);

    logger("Node").info("once");

    assertEquals(
        Set.of(
            "there is no appender typo",
            "org.apache.log4j.net.JMSAppender is ignored, because JNDI is off",
            "org.apache.log4j.rolling.RollingFileAppender is not available. Add its jars to CLASSPATH",
            "the appender unwritable cannot write its file"),
        Set.copyOf(problems));
    assertEquals("INFO - once\n", text("log"));
  }

  @ParameterizedTest
  @CsvSource({
    "log4j.properties, org.apache.log4j.PatternLayout, net.logstash.log4j.JSONEventLayoutV1",
    "log4j.xml, org.apache.log4j.PatternLayout, net.logstash.log4j.JSONEventLayoutV1",
    "log4j2.xml, PatternLayout, JsonTemplateLayout",
    "log4j2.yaml, PatternLayout, EcsLayout",
    "logback.xml, <encoder>, <encoder class=\"net.logstash.logback.encoder.LogstashEncoder\">"
  })
  void jsonLayoutWithoutItsJarStillWritesJson(String name, String plain, String json)
      throws IOException {
    use(name, ROUTING.getOrDefault(name, "").replace(plain, json));

    logger("Node").warn("a\"b");

    assertTrue(problems.get(0).endsWith("Add its jars to CLASSPATH"), problems::toString);
    assertTrue(
        files()
            .getOrDefault("main", "")
            .endsWith("Node\",\"message\":\"a\\\"b\",\"stack_trace\":\"\"}\n"),
        text("main"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"log4j", "log4j2", "logback"})
  void linesForAnUnwritableFileGoToTheFallback(String dialect) throws IOException {
    Files.createFile(out);
    assertFalse(usePattern(dialect, "%m").isEmpty());
    ListAppender<ILoggingEvent> fallback = new ListAppender<>();
    fallback.start();
    bridge.route(bridge.outputs(), fallback);

    logger("Node").info("kept");

    assertEquals("[[INFO] kept]", fallback.list.toString());
  }

  @Test
  void checkOpensNoLogFile() throws IOException {
    for (Map.Entry<String, String> format : ROUTING.entrySet()) {
      Path file = Files.writeString(dir.resolve(format.getKey()), format.getValue());
      assertEquals(
          List.of(),
          LogSetup.check(Map.of("log4j.configuration", file.toString()), Map.of(), true));
    }
    assertFalse(Files.exists(out));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          logback.xml | <configuration>~<root>~</configuration> | , line 3: .*root.*
          logback.xml | <configuration><include resource="logback.xml"/></configuration> | : more than 16 .*
          log4j.xml | <beans/> | : <beans> is not the root element.*
          log4j2.yaml | Configuration:~  Loggers: [~  a: b: c | , line 3: .*
          log4j2.yaml | Configuration: &a~  Loggers: *a | : .*no logger
          log4j2.yaml | Configuration: !!java.io.File [x] | : .*no logger
          log4j2.json | {"Configuration": | : .*end-of-input.*
          log4j.properties | log4j.rootLogger=INFO~a=\\u12 | : .*Malformed.*
          log4j.properties | a=${b}${b}~b=${a}~log4j.rootLogger=${a} | : .*refer to themselves
          log4j.properties | ~log4j.rootLogger=${a | : .*no closing brace.*
          log4j.properties | name=empty | : .*no logger
          """)
  void fileThatCannotBeParsedGetsItsNameAndCause(String name, String text, String cause) {
    String message =
        String.valueOf(
            assertThrows(LogConfigException.class, () -> use(name, text.replace('~', '\n')))
                .getMessage());

    assertTrue(message.matches(Pattern.quote(dir.resolve(name).toString()) + cause), message);
  }

  @ParameterizedTest
  @CsvSource({
    "log4j.configuration, file:@/a b/own.properties, a b/own.properties, ''",
    "log4j.configuration, file://@/a%20b/own.properties, a b/own.properties, ''",
    "log4j.configuration, own.properties, a b/own.properties, ''",
    "log4j2.configurationFile, '\"@/a b/own.properties\"', a b/own.properties, ''",
    "logback.configurationFile, @/none.xml, a b/logback.xml, there is no file",
    "logback.configurationFile, http://localhost:1/a.xml, a b/logback.xml, not a local file",
    "castellan.log.config.samples, @/a b/logback.xml, a b/log4j.properties, ''",
    "castellan.log.config.dirs, @/none:@, log4j2.yaml, ''",
  })
  void fileIsFoundByPropertyThenByName(String property, String value, String found, String warning)
      throws IOException {
    Files.createDirectory(dir.resolve("a b"));
    for (String name :
        List.of("a b/own.properties", "a b/logback.xml", "a b/log4j.properties", "log4j2.yaml")) {
      Files.createFile(dir.resolve(name));
    }
    Map<String, String> properties =
        Map.of("java.class.path", "x.jar:" + dir + "/a b", property, value.replace("@", "" + dir));
    List<String> warnings = new ArrayList<>();

    assertEquals(
        dir.resolve(found), LogConfigFinder.find(properties, Map.of(), false, warnings::add));
    assertEquals(warning.isEmpty(), warnings.isEmpty(), warnings::toString);
    assertTrue(warnings.toString().contains(warning), warnings::toString);
    assertNull(LogConfigFinder.find(Map.of(), Map.of(), true, warnings::add));
  }

  /** The second column is the file {@code part}, and the third the expected problem. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          <configuration><propertiesConfigurator url="http://@/a.properties"/></configuration> | - | no local file
          <configuration><include resource="part"/></configuration> | <included><include url="http://@/"/></included> | no local file
          <configuration><if condition="true"><then/><else><include resource="part"/></else></if></configuration> | <included><insertFromJNDI env-entry-name="ldap://@/a" as="b"/></included> | JNDI is off
          <!DOCTYPE c SYSTEM "http://@/" [<!ENTITY e SYSTEM "http://@/">]><configuration>&e;</configuration> | - | disallowed
          <!DOCTYPE c SYSTEM "http://@/" [<!ENTITY e SYSTEM "http://@/">]><log4j:configuration>&e;</log4j:configuration> | - | []
          <Configuration><x:include xmlns:x="http://www.w3.org/2001/XInclude" href="part"/></Configuration> | <include xmlns="http://www.w3.org/2001/XInclude" href="http://@/"/> | not a local file
          <Configuration><Loggers><Root><AppenderRef ref="${jndi:ldap://@/a}"/></Root></Loggers></Configuration> | - | ${jndi:
          <Configuration><ScriptFilter><ScriptFile name="a" path="http://@/a.js"/></ScriptFilter><Loggers><Root/></Loggers></Configuration> | - | scripts are off
          """)
  void nothingIsLookedUpOnTheNetwork(String xml, String part, String problem) throws IOException {
    try (ServerSocketChannel server = ServerSocketChannel.open()) {
      server
          .bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
          .configureBlocking(false);
      String address = "localhost:" + server.socket().getLocalPort();
      Files.writeString(dir.resolve("part"), part.replace("@", address));

      try {
        assertTimeoutPreemptively(
            Await.scaledTimeout(30), () -> use("log.xml", xml.replace("@", address)));
      } catch (LogConfigException e) {
        problems.add(String.valueOf(e.getMessage()));
      }

      assertNull(server.accept());
      assertTrue(problems.toString().contains(problem), problems::toString);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"log4j.properties", "log4j2.yaml"})
  void sampleAppliesInFull(String name) throws IOException {
    Path file = Path.of("../../../config", name);
    assertEquals(List.of(), use(name, Files.readString(file).replace("kafka.logs.dir", "out")));

    logger("kafka.kraft.controller.ClusterControl").info("fenced");

    assertTrue(text("controller.log").contains("INFO fenced"));
    assertEquals("", text("server.log"));
  }

  @Test
  void includeMayHaveAFileUrl() throws IOException {
    Path part =
        Files.writeString(dir.resolve("a b.xml"), "<included><root level='WARN'/></included>");

    assertEquals(
        List.of(),
        use("logback.xml", "<configuration><include url='" + part.toUri() + "'/></configuration>"));
    assertEquals(Level.WARN, root.getLevel());
  }

  @Test
  void levelsFromLogbacksOwnReaderApplyAndOutlastAChange() {
    context.getLogger("kafka").setLevel(Level.WARN);
    logger("zk").setLevel(Level.ERROR);

    levels.adopt();
    levels.set("kafka.log", Level.TRACE);

    assertEquals(Level.WARN, logger("kafka.network.KafkaConnection").getEffectiveLevel());
    assertEquals(Level.ERROR, logger("zk.ZooKeeperServer").getEffectiveLevel());
  }

  private List<String> usePattern(String dialect, String pattern) throws IOException {
    return switch (dialect) {
      case "log4j" ->
          use(
              "log4j.properties",
              """
              log4j.rootLogger=INFO, a
              log4j.appender.a=org.apache.log4j.FileAppender
              log4j.appender.a.File=${out}/log
              log4j.appender.a.layout=org.apache.log4j.PatternLayout
              log4j.appender.a.layout.ConversionPattern=@
              """
                  .replace("@", pattern));
      case "log4j2" ->
          use(
              "log4j2.properties",
              """
              rootLogger = INFO, a
              appender.a.type = File
              appender.a.name = a
              appender.a.fileName = ${sys:out}/log
              appender.a.layout.type = PatternLayout
              appender.a.layout.pattern = @
              """
                  .replace("@", pattern));
      default ->
          use(
              "logback.xml",
              """
              <configuration><appender name="a" class="ch.qos.logback.core.FileAppender">
                <file>${out}/log</file><encoder><pattern>@</pattern></encoder>
              </appender><root><appender-ref ref="a"/></root></configuration>
              """
                  .replace("@", pattern));
    };
  }

  /** Applies a file, and returns its warnings. */
  private List<String> use(String name, String text) throws IOException {
    Path file = Files.writeString(dir.resolve(name), text);
    LogOutputs outputs = LoggingFile.parse(file, problems::add).open();
    bridge.route(outputs, null);
    levels.replace(LoggerLevels.of(outputs));
    return problems;
  }

  private Logger logger(String name) {
    return context.getLogger(SERVER + name);
  }

  private void write(String text, Instant time) {
    Logger logger = logger("kafka.log.PartitionLog");
    LoggingEvent event = new LoggingEvent(Logger.FQCN, logger, Level.WARN, text, null, null);
    event.setInstant(time);
    logger.callAppenders(event);
  }

  private static Exception frameless(Exception exception) {
    exception.setStackTrace(new StackTraceElement[0]);
    return exception;
  }

  private void old(String name) throws IOException {
    Path file = Files.writeString(Files.createDirectories(out).resolve(name), "old");
    Files.setLastModifiedTime(file, FileTime.fromMillis(0));
  }

  private Map<String, String> files() throws IOException {
    close();
    Map<String, String> files = new TreeMap<>();
    try (Stream<Path> paths = Files.list(out)) {
      for (String name : paths.map(path -> path.toFile().getName()).toList()) {
        files.put(name, text(name));
      }
    }
    return files;
  }

  private String text(String name) throws IOException {
    try (InputStream file = Files.newInputStream(out.resolve(name))) {
      return new String(
          (name.endsWith(".gz") ? new GZIPInputStream(file) : file).readAllBytes(), UTF_8);
    }
  }
}
