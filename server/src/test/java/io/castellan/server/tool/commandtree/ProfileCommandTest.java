package io.castellan.server.tool.commandtree;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.cli.Invocation;
import io.castellan.server.cli.Terminal;
import io.castellan.server.config.ConsoleConfig;
import io.castellan.server.config.HttpUrl;
import io.castellan.server.console.ConsoleOptions;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProfileCommandTest {
  private static final String PASSWORD = " s3cret \"ä\\n' #;=€ ";

  @TempDir Path home;

  @Test
  void onlyTheOwnerAndApachesClientReadThePassword() throws Exception {
    run(
        0,
        "create prod --bootstrap-server p --user zoë --password-stdin --schema-registry http://r --http-login");

    Properties saved = Utils.loadProps(file("prod").toString());
    var jaas =
        JaasContext.loadClientContext(
            Map.of("sasl.jaas.config", new Password(saved.getProperty("sasl.jaas.config"))));
    assertEquals(
        Map.of("username", "zoë", "password", PASSWORD),
        jaas.configurationEntries().get(0).getOptions());
    assertEquals("zoë:" + PASSWORD, saved.get("basic.auth.user.info"));
    assertEquals(
        "rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(file("prod"))));
    assertTrue(
        run(0, "show prod").contains("sasl.jaas.config=[hidden]\nsasl.mechanism=SCRAM-SHA-512\n"));
    assertEquals(
        "[{'name':'prod','current':false,'servers':'p:9092','protocol':'SASL_PLAINTEXT','user':'zoë','problem':null}]\n",
        run(0, "list --json").replace('"', '\''));
  }

  @Test
  void importMakesPathsAbsoluteAndKeepsReferences() throws Exception {
    Path source =
        Files.writeString(
            home.resolve("client"),
            """
            bootstrap.servers=p:1
            ssl.truststore.location=trust.p12
            ssl.truststore.pasword=s3cret
            schema.registry.url=http://me:s3cret@r
            config.providers=env
            config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider
            client.id=${env:HOME}
            """);
    assertTrue(
        run(0, "create prod --use --from " + source)
            .contains("did you mean ssl.truststore.password?"));

    String shown = run(0, "show");
    assertTrue(shown.contains("location=" + Path.of("trust.p12").toAbsolutePath()), shown);
    assertTrue(shown.contains("client.id=${env:HOME}"), shown);
  }

  @Test
  void passwordWithoutAMechanismIsNotTakenForKerberos() throws Exception {
    Path source =
        Files.write(
            home.resolve("client"),
            List.of(
                "security.protocol=SASL_PLAINTEXT",
                "sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username=u password=s3cret;"));
    assertTrue(
        run(2, "create prod --bootstrap-server p --from " + source)
            .contains("sasl.mechanism is GSSAPI, the default"));
  }

  @Test
  void replacingAndDeletingMustBeMeant() throws Exception {
    run(0, "create prod --bootstrap-server first");
    run(1, "create prod --bootstrap-server second");
    run(2, "delete prod");
    assertTrue(run(0, "use prod").contains("first:9092"));
    run(0, "create prod --bootstrap-server second --replace");
    assertTrue(run(0, "show").contains("second:9092"));
    assertTrue(run(0, "delete prod --yes").contains("now use localhost:9092"));
    assertTrue(run(2, "show").contains("No profile is current"));
    run(2, "use prod");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --user u                            | Without a terminal
          --user u s3cret                     | Too many arguments
          --user u -ps3cret                   | Unknown option -p.
          --user u --password=s3cret          | Unknown option --password
          --user u --password s3cret          | Unknown option --password
          --user u --password-stdin=s3cret    | takes no value
          --user u --password-file s3cret     | cannot be read
          --user u --password-file /dev/null  | not empty
          --user u --password-file /dev/zero  | longer than
          --user --password-stdin             | --user requires a value
          --password-stdin                    | need --user
          --bootstrap-server q                | given twice
          --console http://u:s3cret@c         | without a login
          --ca-file /dev/null                 | not a regular file
          --ca-file missing.pem               | missing.pem
          """)
  void mistakeSavesNothingAndEchoesNoSecret(String options, String expected) throws Exception {
    String said = run(2, "create prod --bootstrap-server p " + options);
    assertTrue(said.contains(expected), said);
    assertFalse(Files.exists(file("prod")));
  }

  @Test
  void consoleTakesAProfilesBrokersButItsUsersLogIn() throws Exception {
    run(0, "create prod --bootstrap-server p --user u --password-stdin --console http://c --use");
    var call = new Invocation(Terminal.silent(), Map.of("HOME", home.toString()));

    for (List<String> line :
        List.of(
            List.<String>of(),
            List.of("--profile=prod"),
            List.of("--command-config=" + file("prod")))) {
      ConsoleConfig config = ConsoleOptions.parse(line, call);
      assertEquals(
          "[p:9092]", Objects.requireNonNull(config.kafka()).bootstrapServers().toString());
      assertTrue(config.requiresLogin());
    }
    assertFalse(ConsoleOptions.parse(List.of("--bootstrap-server=other"), call).requiresLogin());
    assertNull(ConsoleOptions.parse(List.of("--cluster=a=" + file("prod")), call).kafka());
  }

  @Test
  void consoleTakesAProfilesRegistryWithoutItsLogin() throws Exception {
    run(
        0,
        "create prod --bootstrap-server p --user u --password-stdin --schema-registry https://r:1,https://s:1 --http-login --use");
    Files.writeString(
        file("prod"),
        "schema.registry.ssl.truststore.location=ca.p12\n",
        StandardOpenOption.APPEND);
    var call = new Invocation(Terminal.silent(), Map.of("HOME", home.toString()));

    ConsoleConfig own = ConsoleOptions.parse(List.of(), call);
    assertEquals(HttpUrl.of(URI.create("https://r:1")), own.registryUrl());
    assertTrue(own.forwardsLoginToRegistry());
    assertNotNull(own.registryTls());

    ConsoleConfig other = ConsoleOptions.parse(List.of("--schema-registry=https://other"), call);
    assertFalse(other.forwardsLoginToRegistry());
    assertNull(other.registryTls());

    Files.writeString(file("prod"), "basic.auth.user.info=key:other\n", StandardOpenOption.APPEND);
    assertFalse(ConsoleOptions.parse(List.of(), call).forwardsLoginToRegistry());
  }

  private Path file(String name) {
    return home.resolve(".config/castellan/profiles/" + name + ".properties");
  }

  private String run(int exitCode, String line) throws Exception {
    CommandRun run =
        CommandRun.of(
            Map.of("HOME", home.toString()),
            PASSWORD + "\r\n",
            false,
            ("profile " + line).split(" "));
    assertEquals(exitCode, run.exitCode(), run::toString);
    assertFalse(run.toString().contains("s3cret"), run::toString);
    return run.out() + run.err();
  }
}
