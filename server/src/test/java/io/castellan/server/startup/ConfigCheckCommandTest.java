package io.castellan.server.startup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.CruiseControlSettings;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConfigCheckCommandTest {
  @TempDir Path directory;

  @Test
  void configCheckNeitherBindsPortsNorCreatesLogDirs() throws IOException {
    try (ServerSocket running = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      assertLinesMatch(
          List.of(
              "Warning: .*server.properties: line 4: unknown key num.partition, did you mean .*",
              "The configuration is valid, with 1 warning"),
          checkBroker(
              "listeners=PLAINTEXT://127.0.0.1:" + running.getLocalPort() + " num.partition=3"));
    }
    assertFalse(Files.exists(directory.resolve("data")));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "log.dirs=/dev/null/logs | /dev/null is not a directory",
        "listeners=PLAINTEXT://:1,SSL://:2 ssl.keystore.location=/no/such.jks | /no/such.jks",
        "listeners=PLAINTEXT://:1,SASL_PLAINTEXT://:2 sasl.enabled.mechanisms=PLAIN | has no JAAS"
            + " config",
        "ssl.principal.mapping.rules=RULE:x | Invalid ssl.principal.mapping.rules",
        "castellan.amqp.enable=true castellan.amqp.config.file=/no/such.conf | /no/such.conf",
        "castellan.schema.registry.listener=8081 | such as 127.0.0.1:8081",
        "castellan.schema.registry.listener=https://:8081 | HTTPS needs a key store",
        "castellan.schema.registry.listener=https://:8081 ssl.keystore.location=/no/such.jks | /no/such.jks",
        "castellan.schema.registry.listener=:8081 castellan.schema.registry.topic=a/b | not a valid topic name",
        "castellan.schema.registry.listener=:8081 castellan.schema.registry.kafka.listener.name=X | X is not an advertised listener",
        "remote.log.storage.system.enable=true remote.log.storage.manager.class.name=io.aiven.kafka.tieredstorage.RemoteStorageManager | rsm.config.storage.backend.class",
        "castellan.initial.topics=orders | orders is not in the format"
      })
  void configCheckFailsForInvalidBrokerConfig(String lines, String expected) {
    ConfigException error = assertThrows(ConfigException.class, () -> checkBroker(lines));

    assertTrue(String.valueOf(error.getMessage()).contains(expected), error.getMessage());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          topic=a/b | cruise.control.metrics.topic
          topic.auto.create=yes | cruise.control.metrics.topic.auto.create
          reporter.metrics.reporting.interval.ms=0 | must be from 1
          reporter.bootstrap.servers=kafka | kafka is not a valid address
          reporter.compression.type=zip | Use none, gzip
          reporter.security.protocol=TLS | cruise.control.metrics.reporter.*: security.protocol
          reporter.security.protocol=SASL_PLAINTEXT | sasl.jaas.config is not set
          reporter.security.protocol=SSL cruise.control.metrics.reporter.ssl.keystore.location=/no/such.jks | /no/such.jks
          """)
  void configCheckFailsForInvalidKeysOfCruiseControlsReporter(String key, String expected) {
    configCheckFailsForInvalidBrokerConfig(
        "metric.reporters=" + CruiseControlSettings.REPORTER + " cruise.control.metrics." + key,
        expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          oauth.check.subject=true | | on listener SASL_PLAINTEXT: oauth.check.subject is not supported
          | sasl.login.callback.handler.class=io.strimzi.kafka.oauth.client.JaasClientOauthLoginCallbackHandler | no source of tokens
          | authorizer.class.name=io.strimzi.kafka.oauth.server.authorizer.KeycloakAuthorizer | KeycloakAuthorizer is not supported
          """)
  void configCheckFailsForWhatStrimzisPluginsCannotDo(
      @Nullable String option, @Nullable String key, String expected) {
    configCheckFailsForInvalidBrokerConfig(
        """
        listeners=SASL_PLAINTEXT://:1 security.inter.broker.protocol=SASL_PLAINTEXT \
        sasl.enabled.mechanisms=OAUTHBEARER sasl.mechanism.inter.broker.protocol=OAUTHBEARER %3$s \
        %1$sserver.callback.handler.class=io.strimzi.kafka.oauth.server.JaasServerOauthValidatorCallbackHandler \
        %1$sjaas.config=M\trequired\toauth.check.issuer=false\t%2$s\toauth.jwks.endpoint.uri="http://127.0.0.1:1";\
        """
            .formatted(
                "listener.name.sasl_plaintext.oauthbearer.sasl.",
                Objects.toString(option, ""),
                Objects.toString(key, "")),
        expected);
  }

  @Test
  void configCheckWarnsOnlyOfReportersAndReporterKeysWithoutEffect() throws IOException {
    String keys = "listeners=PLAINTEXT://127.0.0.1:1 cruise.control.metrics.topic=load ";
    String reporters = "metric.reporters=" + CruiseControlSettings.REPORTER;
    assertEquals(List.of("The configuration is valid"), checkBroker(keys + reporters));
    assertLinesMatch(
        List.of("Warning: .*org.example.Own in metric.reporters.*", ".*with 1 warning"),
        checkBroker(keys + reporters + ",org.example.Own"));
    assertLinesMatch(
        List.of("Warning: .*metrics.topic .metric.reporters does not name.*", ".*with 1 warning"),
        checkBroker(keys));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          GSSAPI | com.sun.security.auth.module.JndiLoginModule required; | is not allowed
          GSSAPI | M required useKeyTab=true keyTab="/no/such.keytab"; | cannot read the keytab /no/such.keytab
          GSSAPI | M required; | sasl.kerberos.service.name is not set
          OAUTHBEARER | M required unsecuredValidatorAllowableClockSkewMs=x; | Invalid sasl.jaas.config
          PLAIN | M required user_a | Invalid listener.name.sasl_plaintext.plain.sasl.jaas.config
          """)
  void configCheckFailsForJaasConfigThatStopsBroker(
      String mechanism, String jaas, String expected) {
    configCheckFailsForInvalidBrokerConfig(
        ("listeners=SASL_PLAINTEXT://:1 security.inter.broker.protocol=SASL_PLAINTEXT"
                + " sasl.enabled.mechanisms=%1$s sasl.mechanism.inter.broker.protocol=%1$s"
                + " listener.name.sasl_plaintext.%2$s.sasl.jaas.config=%3$s")
            .formatted(mechanism, mechanism.toLowerCase(Locale.ROOT), jaas.replace(' ', '\t')),
        expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          Server { org.example.Own required; }; | has no supported login module
          QuorumServer { M required; }; | must define at least one user_
          QuorumServer { M required user_a="b"; }; QuorumLearner { M required; }; | must define username
          """)
  void configCheckFailsForJaasFileThatStopsZooKeeper(String jaas, String expected)
      throws IOException {
    Files.writeString(directory.resolve("myid"), "1");
    Path file = Files.writeString(directory.resolve("jaas.conf"), jaas);
    Path zooCfg =
        Files.writeString(
            directory.resolve("zoo.cfg"),
            ("clientPort=1 initLimit=5 syncLimit=5 server.1=a:2:3 server.2=b:2:3"
                    + " quorum.auth.enableSasl=true quorum.auth.learnerRequireSasl=%s dataDir=%s")
                .formatted(jaas.contains("QuorumLearner"), directory)
                .replace(' ', '\n'));

    ConfigException error =
        assertThrows(
            ConfigException.class,
            () ->
                ConfigCheckCommand.run(
                    ServerCommandLineOptions.parse(List.of("--zoo-cfg", zooCfg.toString())),
                    Map.of(),
                    Map.of("java.security.auth.login.config", file.toString())));

    assertTrue(String.valueOf(error.getMessage()).contains(expected), error.getMessage());
  }

  @Test
  void configCheckFailsForDataOfAnotherBroker() throws IOException {
    Path data = Files.createDirectory(directory.resolve("data"));
    Files.writeString(data.resolve("meta.properties"), "version=0\nbroker.id=1\n");

    assertEquals(
        List.of("The configuration is valid"), checkBroker("listeners=PLAINTEXT://localhost:1"));
    configCheckFailsForInvalidBrokerConfig("broker.id=5", "belongs to broker 1");
  }

  @Test
  void warnsAboutUnauthenticatedKafkaListenerOnNonLoopbackAddress() throws IOException {
    assertLinesMatch(
        List.of(
            "Warning: The Kafka listener PLAINTEXT is open to the network without authentication.*"
                + " address=0.0.0.0:1",
            "Warning: Kafka's znodes have no ACLs.*",
            "The configuration is valid, with 2 warnings"),
        checkBroker(
            "listeners=PLAINTEXT://:1,LOCAL://localhost:2,SASL://:3"
                + " sasl.enabled.mechanisms=SCRAM-SHA-256"
                + " listener.security.protocol.map=PLAINTEXT:PLAINTEXT,LOCAL:PLAINTEXT,SASL:SASL_PLAINTEXT"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "tickTime=2000 | client port",
        "clientPortAddress=127.0.0.1 | ''",
        "sessionRequireClientSASLAuth=true"
            + " authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider | ''",
        "enforce.auth.enabled=true enforce.auth.schemes=digest | client port",
        "clientPortAddress=::1 admin.serverPort=8080 | AdminServer",
        "clientPortAddress=::1 initLimit=5 syncLimit=5 server.1=a:1:2 server.2=b:1:2 | quorum port"
      })
  void warnsAboutZooKeeperPortsReachableWithoutAuthentication(String lines, String expected)
      throws IOException {
    Files.writeString(directory.resolve("myid"), "1");

    List<String> open =
        check("--zoo-cfg", "zoo.cfg", "dataDir=" + directory + " clientPort=2181 " + lines).stream()
            .filter(line -> line.contains("is open to the network without authentication"))
            .map(line -> line.replaceFirst("Warning: The ZooKeeper (.*?)(,| is open).*", "$1"))
            .toList();

    assertEquals(expected, String.join(",", open));
  }

  @Test
  void openClientPortsOfBothServersShareOneWarning() throws IOException {
    Path zooCfg =
        Files.writeString(directory.resolve("zoo.cfg"), "clientPort=2181\ndataDir=" + directory);
    Path broker =
        Files.writeString(
            directory.resolve("broker"), "zookeeper.connect=localhost\nlog.dirs=" + directory);

    assertLinesMatch(
        List.of(
            "Warning: The ZooKeeper client port .0.0.0.0:2181. and the Kafka listener PLAINTEXT"
                + " .0.0.0.0:9092. are open .* in clientPortAddress and listeners",
            "The configuration is valid, with 1 warning"),
        ConfigCheckCommand.run(
            ServerCommandLineOptions.parse(
                List.of("--zoo-cfg", zooCfg.toString(), "--server-properties", broker.toString())),
            Map.of(),
            Map.of()));
  }

  @Test
  void warnsThatAnotherPluginLeavesTieredStorageOff() throws IOException {
    assertLinesMatch(
        List.of(
            ">> keys without effect >>",
            "Warning: Tiered storage is off, .* names the plug-in com.example.Store, .*",
            "The configuration is valid, with .*"),
        checkBroker(
            "listeners=PLAINTEXT://127.0.0.1:1 remote.log.storage.system.enable=true remote.log.storage.manager.class.name=com.example.Store"));
  }

  @Test
  void namesOverriddenKeysWithTheirLines() throws IOException {
    assertLinesMatch(
        List.of(
            "Warning: .*server.properties: line 4: port is ignored, .* overridden by listeners.*",
            "The configuration is valid, with 1 warning"),
        checkBroker("listeners=PLAINTEXT://127.0.0.1:1 port=2"));
  }

  private List<String> checkBroker(String lines) throws IOException {
    String base = "zookeeper.connect=localhost:1 log.dirs=" + directory.resolve("data");
    return check("--server-properties", "server.properties", base + " " + lines);
  }

  /**
   * Writes a config file and runs {@code castellan check} on it. Spaces in {@code lines} become
   * line breaks.
   */
  private List<String> check(String option, String name, String lines) throws IOException {
    Path file = Files.writeString(directory.resolve(name), lines.replace(' ', '\n'));
    return ConfigCheckCommand.run(
        ServerCommandLineOptions.parse(List.of(option, file.toString())), Map.of(), Map.of());
  }
}
