package io.castellan.server.startup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SideDoorsTest {
  private static final String SECURED =
      """
      listeners=MAIN://:1
      advertised.listeners=MAIN://localhost:1
      inter.broker.listener.name=MAIN
      listener.security.protocol.map=MAIN:SASL_PLAINTEXT,OTHER:PLAINTEXT
      sasl.enabled.mechanisms=SCRAM-SHA-512
      sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512
      authorizer.class.name=kafka.security.authorizer.AclAuthorizer
      zookeeper.set.acl=true
      """;
  private static final String JMX = "-Dcom.sun.management.jmxremote.";
  private static final String OPEN_JMX = JMX + "port=9 " + JMX + "authenticate=false";
  private static final String KRAFT =
      "node.id=1 zookeeper.connect= controller.listener.names=OTHER ";
  private static final String CONSOLE = "castellan.console.listener=:2 ";
  private static final String QUIET = "castellan.console.public.health.reasons=false";

  @TempDir Path directory;
  private final Map<String, String> systemProperties = new HashMap<>();

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "zookeeper.set.acl=false | znodes have no ACLs | zookeeper.set.acl=true",
        "zookeeper.set.acl=false zoo:clientPortAddress=0.0.0.0 | client port.*znodes have no ACLs | zoo:clientPortAddress=127.0.0.1",
        "zookeeper.set.acl=false zoo:clientPortAddress=::1 zookeeper.connect=zk.invalid | znodes have no ACLs | zookeeper.set.acl=true",
        "zoo:skipACL=yes | Remove skipACL | zoo:clientPortAddress=::1",
        "zoo:clientPortAddress=::1 zoo:admin.serverPort=2 | AdminServer | zoo:admin.serverAddress=127.0.0.1",
        "listeners=MAIN://:1,OTHER://:2 | listener OTHER is open | listeners=MAIN://:1,OTHER://127.0.0.1:2",
        KRAFT
            + "process.roles=broker controller.quorum.voters=2@c.invalid:2 | controllers' listener OTHER | controller.quorum.voters=2@localhost:2",
        KRAFT
            + "process.roles=broker,controller controller.quorum.voters=1@localhost:2 listeners=MAIN://:1,OTHER://:2 | controller listener OTHER | listeners=MAIN://:1,OTHER://localhost:2",
        "super.users=User:a;User:ANONYMOUS | ANONYMOUS is a super user | super.users=User:a",
        "sasl.enabled.mechanisms=SCRAM-SHA-512,OAUTHBEARER | unsigned | sasl.enabled.mechanisms=SCRAM-SHA-512",
        CONSOLE + "| failed health check | " + QUIET,
        CONSOLE
            + QUIET
            + " castellan.console.public.metrics=true | /metrics | castellan.console.public.metrics=false",
        CONSOLE
            + "castellan.console.ui.enabled=false | /metrics and /health | castellan.console.listener=127.0.0.1:2",
        CONSOLE
            + "listeners=MAIN://localhost:1 listener.security.protocol.map=MAIN:PLAINTEXT castellan.console.allow.anonymous=true | The console is open | castellan.console.listener=[::1]:2",
        "castellan.schema.registry.listener=:2 castellan.schema.registry.allow.anonymous=true | schema registry | castellan.schema.registry.allow.anonymous=false",
        "-Dcastellan.metrics.port=2 | Kafka's metrics | -Dcastellan.metrics.host=127.0.0.1",
        "zoo:clientPortAddress=::1 zoo:metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider | ZooKeeper's metrics | zoo:metricsProvider.httpHost=127.0.0.1",
        OPEN_JMX + " | JMX | " + JMX + "host=127.0.0.1",
        OPEN_JMX + " | JMX | " + JMX + "authenticate=true",
        "amqp:loopback_users=none | AMQP listener.*guest | amqp:default_pass=secret",
        "amqp:loopback_users=none amqp:listeners.tcp.1=127.0.0.1:2 | management port.*guest | amqp:default_pass=secret",
        "amqp:anonymous_login_user=app | act as app | amqp:anonymous_login_user=none"
      })
  void warnsUntilTheDoorIsClosed(String door, String expected, String remedy) throws IOException {
    assertLinesMatch(List.of(".*" + expected + ".*"), List.of(warnings(SECURED + door).toString()));
    assertEquals(List.of(), warnings(SECURED + door + " " + remedy));
  }

  @Test
  void checkFindsJmxInTheServersVariable() throws IOException {
    load(
        "listeners=PLAINTEXT://localhost:1 zookeeper.set.acl=true authorizer.class.name=kafka.security.authorizer.AclAuthorizer");
    var arguments =
        ServerCommandLineOptions.parse(
            List.of("--server-properties=" + directory.resolve("server.properties")));
    assertLinesMatch(
        List.of("Warning: JMX.*", ".*with 1 warning"),
        ConfigCheckCommand.run(arguments, Map.of("CASTELLAN_OPTS", OPEN_JMX), Map.of()));
  }

  @Test
  void hashedFirstUsersAreSaidToHaveNoEffectInZooKeeperMode() throws IOException {
    String key = "castellan.initial.scram.credentials";
    assertLinesMatch(
        List.of(".*" + key + ".*"),
        load(key + "=a:SCRAM-SHA-512:salt=AAAA,stored_key=AAAA,server_key=AAAA,iterations=4096")
            .warnings());
  }

  @Test
  void aDevelopmentNodeHasNoSideDoors() throws IOException {
    String plain =
        "listeners=PLAINTEXT://localhost:1 castellan.schema.registry.listener=:2 -Dcastellan.metrics.port=3 "
            + OPEN_JMX;
    assertFalse(SideDoors.isSecured(load(plain)));
    assertEquals(List.of(), warnings(plain));
  }

  @Test
  void onlyTheSampleZooKeeperMovesToLoopbackAndOnlyBesideASecuredBroker() throws IOException {
    String sample = "zoo:tickTime=2000";
    String exposed = SECURED + "zookeeper.set.acl=false " + sample;
    assertEquals("127.0.0.1", zooKeeperHost(exposed));
    assertLinesMatch(
        List.of("ZooKeeper listens only on 127.0.0.1.*clientPortAddress=0.0.0.0"),
        warnings(exposed));
    assertEquals("0.0.0.0", zooKeeperHost(exposed + " zoo:clientPortAddress=0.0.0.0"));

    String mixed = exposed + " listeners=MAIN://:1,OTHER://:2";
    assertEquals("127.0.0.1", zooKeeperHost(mixed));
    assertEquals("127.0.0.1", zooKeeperHost(exposed + " authorizer.class.name="));
    assertEquals("", zooKeeperHost(mixed + " authorizer.class.name="));

    assertEquals("", zooKeeperHost(sample));
    assertEquals("", zooKeeperHost(SECURED + sample));
    assertEquals("", zooKeeperHost(exposed + " zookeeper.connect=zk.invalid"));
    assertEquals(
        "", zooKeeperHost(exposed + " zoo:castellan.loopback.beside.secured.broker=false"));
  }

  private String zooKeeperHost(String keys) throws IOException {
    return Objects.requireNonNull(load(keys).zooKeeper()).listener().host();
  }

  private List<String> warnings(String keys) throws IOException {
    return SideDoors.warnings(load(keys), systemProperties);
  }

  /**
   * A key with the prefix zoo: goes after the sample zoo.cfg, and one with amqp: into
   * rabbitmq.conf.
   */
  private ServerConfig load(String keys) throws IOException {
    List<String> broker =
        new ArrayList<>(
            List.of("zookeeper.connect=localhost", "log.dirs=" + directory.resolve("logs")));
    List<String> zoo = new ArrayList<>(Files.readAllLines(Path.of("../config/zoo.cfg")));
    List<String> amqp = new ArrayList<>();
    for (String key : keys.split("\\s+", -1)) {
      if (key.startsWith("-D")) {
        systemProperties.put(
            key.substring(2, key.indexOf('=')), key.substring(key.indexOf('=') + 1));
      } else {
        (key.startsWith("zoo:") ? zoo : key.startsWith("amqp:") ? amqp : broker)
            .add(key.replaceFirst("^(zoo|amqp):", ""));
      }
    }
    List<String> arguments = new ArrayList<>();
    arguments.add(
        "--server-properties=" + Files.write(directory.resolve("server.properties"), broker));
    if (keys.contains("zoo:")) {
      arguments.add("--zoo-cfg=" + Files.write(directory.resolve("zoo.cfg"), zoo));
    }
    if (!amqp.isEmpty()) {
      arguments.add("--rabbitmq-conf=" + Files.write(directory.resolve("rabbitmq.conf"), amqp));
    }
    return ServerConfig.load(ServerCommandLineOptions.parse(arguments), Map.of(), systemProperties);
  }
}
