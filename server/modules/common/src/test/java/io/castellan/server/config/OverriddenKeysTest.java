package io.castellan.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.HashMap;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each expected value lists {@code loser<winner}. */
class OverriddenKeysTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          port=1 host.name=h advertised.port=2 | ''
          port=1 host.name=h listeners=PLAINTEXT://:2 | host.name<listeners port<listeners
          advertised.port=1 advertised.listeners=PLAINTEXT://h:2 | advertised.port<advertised.listeners
          advertised.host.name=h listeners=PLAINTEXT://:2 | ''
          log.dir=/a log.dirs=/b | log.dir<log.dirs
          log.retention.hours=1 log.retention.minutes=1 | log.retention.hours<log.retention.minutes
          log.retention.hours=1 log.retention.ms=1 | log.retention.hours<log.retention.ms
          log.roll.hours=1 log.roll.ms=1 | log.roll.hours<log.roll.ms
          log.flush.interval.ms=1 log.flush.scheduler.interval.ms=1 | ''
          log.message.timestamp.difference.max.ms=1 log.message.timestamp.after.max.ms=1 | ''
          num.io.threads=8 castellan.storage.threads.per.data.dir=1 | num.io.threads<castellan.storage.threads.per.data.dir
          """)
  void brokerKeys(String lines, String expected) {
    assertEquals(
        expected, overridden(BrokerConfig.of(entries("zookeeper.connect=z " + lines)).report()));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ssl.client.auth=required listener.name.a.ssl.client.auth=none | ''
          ssl.client.auth=none listener.name.a.ssl.client.auth=none listener.name.b.ssl.client.auth=none | ''
          ssl.client.auth=required listener.name.a.ssl.client.auth=none listener.name.b.ssl.client.auth=none \
            | ssl.client.auth<listener.name.a.ssl.client.auth and listener.name.b.ssl.client.auth
          listener.name.a.ssl.truststore.certificates=x ssl.truststore.location=/t | ''
          ssl.truststore.certificates=x listener.name.a.ssl.truststore.location=/t \
            | listener.name.a.ssl.truststore.location<ssl.truststore.certificates
          """)
  void listenerKeys(String lines, String expected) {
    String base =
        "zookeeper.connect=z listeners=PLAINTEXT://:1,A://:2,B://:3 ssl.keystore.location=/k"
            + " listener.security.protocol.map=PLAINTEXT:PLAINTEXT,A:SSL,B:SSL ";
    assertEquals(expected, overridden(BrokerConfig.of(entries(base + lines)).report()));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          snapCount=5 | zookeeper.snapCount=6 | -Dzookeeper.snapCount<snapCount
          snapCount=5 | zookeeper.snapCount=5 | ''
          superUser.1=a | zookeeper.superUser.1=b | -Dzookeeper.superUser.1<superUser.1
          ssl.keyStore.password=a ssl.keyStore.passwordPath=/p | a=b | ssl.keyStore.password<ssl.keyStore.passwordPath
          admin.enableServer=false admin.serverPort=1 | a=b | admin.serverPort<admin.enableServer=false
          server.1=h:1:2;2181 clientPortAddress=10.0.0.1 | a=b | ''
          server.1=h:1:2;127.0.0.1:2181 clientPortAddress=0.0.0.0 | a=b | the client address in server.1<clientPortAddress
          """)
  void zooKeeperKeys(String lines, String properties, String expected) {
    ZooCfg config = ZooCfg.of(entries("dataDir=/d clientPort=2181 " + lines), entries(properties));

    assertEquals(expected, overridden(config.report()));
  }

  private static String overridden(KeyReport report) {
    return report.unknown().stream()
        .map(line ->
            line.replaceFirst(" is ignored, because it is overridden by (.*)\\. Keep.*", "<$1"))
        .collect(Collectors.joining(" "));
  }

  private static Map<String, String> entries(String lines) {
    Map<String, String> entries = new HashMap<>();
    for (String line : lines.split(" ", -1)) {
      entries.put(line.substring(0, line.indexOf('=')), line.substring(line.indexOf('=') + 1));
    }
    return entries;
  }
}
