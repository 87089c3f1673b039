package io.castellan.server.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ConfigException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClusterArgumentsTest {
  @TempDir Path home;
  private final Map<String, String> environment = new HashMap<>();
  private final Profiles profiles = new Profiles(environment);
  private final ByteArrayOutputStream said = new ByteArrayOutputStream();

  @BeforeEach
  void createProfiles() throws IOException {
    environment.put("HOME", home.toString());
    profiles.create(
        "prod",
        Map.of(
            "bootstrap.servers",
            "p:1,p:2",
            "security.protocol",
            "SASL_PLAINTEXT",
            "sasl.mechanism",
            "PLAIN"));
    profiles.create("test", Map.of("bootstrap.servers", "t:1"));
    profiles.create("blank", Map.of());
  }

  /** The columns are the three options, the variable, the current profile, and the result. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
                        |                           |      |      |      | [localhost:9092] null
                        |                           |      |      | prod | [p:1, p:2] PLAIN
                        |                           |      | test | prod | [t:1] null
                        |                           | prod | test | test | [p:1, p:2] PLAIN
          p:2           |                           | prod |      |      | [p:2] PLAIN
          a             |                           |      | prod | prod | [a:9092] null
          SSL://[::1]:1 |                           |      | ''   |      | [[::1]:1] null
                        | bootstrap.servers=f:1     |      | prod |      | [f:1] null
                        | bootstrap.servers="f" # x |      |      |      | [f:9092] null
                        | listeners=A://:9092       |      |      |      | [localhost:9092] null
          a             | bootstrap.servers=f:1     |      |      |      | [a:9092] null
                        | security.protocol=SASL_SSL |     |      |      | [localhost:9092] GSSAPI
          """)
  void theMostExplicitChoiceWinsWithItsOwnLogin(
      String servers, String file, String profile, String variable, String current, String expected)
      throws IOException {
    profiles.use(current);
    ClusterTarget target = resolve(servers, file, profile, variable);
    assertEquals(expected, target.servers() + " " + target.security().mechanism());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ''    |                            |       |      | --bootstrap-server is empty
          :9092 |                            |       |      | not a valid address
          a b   |                            |       |      | not a valid address
          u:p@h |                            |       |      | without a login
                |                            | ''    |      | --profile is empty
                |                            |       | ''   | CASTELLAN_PROFILE is empty
                |                            |       | gone | CASTELLAN_PROFILE has chosen
                |                            | prdo  |      | Did you mean prod?
                |                            | ../x  |      | is not a profile
                |                            | blank |      | names no brokers
          a     |                            | prod  |      | names other brokers
                | client.id=x                | prod  |      | Give either
                | client.id=x                |       | prod | or for profile prod
                | bootstrap.servers=         |       |      | names no brokers
                | bootstrap.servers=${HOSTS} |       |      | not a valid address
                | bootstrap.server=f         |       |      | but no bootstrap.servers
                | boostrap.severs=f          |       |      | but no bootstrap.servers
                | KAFKA_BOOTSTRAP_SERVERS=f  |       |      | but no bootstrap.servers
                | listeners=A://f:9092       |       |      | but no bootstrap.servers
                | metadata.broker.list=f     |       |      | but no bootstrap.servers
                | export BOOTSTRAP_SERVERS=f |       |      | but no bootstrap.servers
          """)
  void anUnclearChoiceIsRefused(
      String servers, String file, String profile, String variable, String expected) {
    String error =
        assertThrows(ConfigException.class, () -> resolve(servers, file, profile, variable))
            .toString();
    assertTrue(error.contains(expected), error);
  }

  @Test
  void aFileForKcatIsRecognized() throws IOException {
    resolve("a", "sasl.password=secret", null, null);
    assertEquals(
        "castellan: "
            + home.resolve("client")
            + ": sasl.password is a key of librdkafka and kcat, and is ignored. Use Java's sasl.jaas.config\n",
        said.toString(UTF_8));
  }

  @Test
  void onlyMisspelledKeysGetAWarning() throws IOException {
    resolve(
        "a",
        "acks=all\ngroup.id=g\nproducer.security.protocol=SSL\nsecurity.protocl=SSL",
        null,
        null);
    assertEquals(
        "castellan: "
            + home.resolve("client")
            + ": line 4: unknown key security.protocl, did you mean security.protocol?\n",
        said.toString(UTF_8));
  }

  private ClusterTarget resolve(
      @Nullable String servers,
      @Nullable String text,
      @Nullable String profile,
      @Nullable String variable)
      throws IOException {
    if (variable != null) {
      environment.put(Profiles.VARIABLE, variable);
    }
    String file = text == null ? null : Files.writeString(home.resolve("client"), text).toString();
    PrintStream out = new PrintStream(said, true, UTF_8);
    return ClusterOptions.choice(servers, file, profile)
        .resolve(new Invocation(Terminal.of(out, out), environment));
  }
}
