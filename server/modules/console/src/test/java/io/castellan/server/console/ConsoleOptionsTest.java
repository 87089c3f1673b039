package io.castellan.server.console;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConsoleConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConsoleOptionsTest {
  @Test
  void optionsApplyInTheOrderGiven() {
    String writable = "castellan.console.read.only=false";
    assertFalse(parse("--zookeeper zk:2181").isReadOnly());
    assertTrue(parse("--zookeeper=zk:2181 --override " + writable + " --read-only").isReadOnly());
    assertFalse(parse("--bootstrap-server a,b --read-only --override=" + writable).isReadOnly());
  }

  @Test
  void errorNamesTheArgument() {
    assertRejected("no cluster given.", "--read-only");
    assertRejected("Unknown option --zoo. Run castellan console --help", "--zoo=secret");
    assertRejected("--listener requires a value.", "--zookeeper zk --listener");
    assertRejected("--override: x is not in the format key=value", "--zookeeper zk --override x");
    assertRejected("--read-only", "--zookeeper zk --read-only=false");
    assertRejected("--bootstrap-server", "--bootstrap-server a:port");
    assertRejected("must be a URL such as", "--rabbitmq rabbit:15672");
    assertRejected("remove the credentials", "--rabbitmq http://guest:guest@rabbit:15672");
  }

  @Test
  void readsKeysFromAFileThatLaterOptionsOverride(@TempDir Path directory) throws IOException {
    Path file = directory.resolve("console.properties");
    String options = "--zookeeper zk --config " + file;
    assertRejected(file.toString(), options);
    Files.writeString(file, "castellan.console.read.only=true");
    assertTrue(parse(options).isReadOnly());
    assertFalse(parse(options + " --override castellan.console.read.only=false").isReadOnly());
    Files.writeString(file, "read.only=true");
    assertRejected("read.only is not a console key", options);
  }

  @Test
  void usersLogInWithAnyOfTheListedMechanisms(@TempDir Path directory) throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("client"), "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN");
    String sasl = "--bootstrap-server a --command-config " + file;
    String listed = " --override castellan.console.login.mechanisms=";

    assertEquals(List.of("PLAIN"), requireNonNull(parse(sasl).kafka()).loginMechanisms());
    assertEquals(
        List.of("SCRAM-SHA-512", "PLAIN"),
        requireNonNull(parse(sasl + listed + "PLAIN,SCRAM-SHA-512").kafka()).loginMechanisms());
    assertRejected("login.mechanisms", sasl + listed + "GSSAPI");
    assertRejected("do not select SASL", "--bootstrap-server a" + listed + "PLAIN");
  }

  @Test
  void clientFilesStoresApplyOnlyToItsOwnManagementApi(@TempDir Path directory) throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("client"),
            "amqp.url=https://own:15671\nssl.truststore.location=ca.p12");
    String options = "--command-config " + file + " --rabbitmq ";

    assertTrue(requireNonNull(parse(options + "https://own:15671").amqpTls()).trust().isGiven());
    assertNull(parse(options + "https://other:15671").amqpTls());
  }

  @Test
  void amqpLoginOpensOnlyAnAmqpConsoleToTheNetwork() {
    String amqp = "--rabbitmq http://rabbit:15672 --listener 0.0.0.0:8048";
    assertFalse(parse(amqp).isOpenToNetworkWithoutLogin());
    assertRejected("without a login", amqp + " --zookeeper zk");
    assertRejected("without a login", amqp + " --bootstrap-server a");
  }

  @Test
  void furtherClusterInheritsPoliciesButNoAddressOrCredentials(@TempDir Path directory)
      throws IOException {
    Path file =
        Files.write(
            directory.resolve("prod.properties"),
            List.of(
                "bootstrap.servers=prod:9093",
                "security.protocol=SASL_PLAINTEXT",
                "sasl.mechanism=PLAIN",
                "castellan.console.read.only=false"));

    ConsoleConfig root =
        parse(
            "--bootstrap-server a --zookeeper zk --connect http://connect:8083 --read-only --cluster prod="
                + file
                + " --override castellan.console.allow.anonymous=true --override castellan.console.history.dir="
                + directory);

    ConsoleConfig prod = root.clusters().get(0);
    assertEquals(List.of("default", "prod"), Arrays.asList(root.clusterName(), prod.clusterName()));
    assertEquals(directory, root.history().directory());
    assertEquals(directory.resolve("prod"), prod.history().directory());
    assertTrue(prod.isReadOnly() && prod.requiresLogin() && !root.requiresLogin());
    assertNull(prod.connectUrl());
    assertNull(prod.zooKeeper());
  }

  @Test
  void errorNamesTheClusterAndItsKey(@TempDir Path directory) throws IOException {
    Path file = directory.resolve("a.properties");
    String cluster = "--cluster a=" + file;
    assertRejected(file.toString(), cluster);
    Files.writeString(file, "client.id=x");
    assertRejected("cluster a (" + file + "): set bootstrap.servers", cluster);
    Files.writeString(file, "bootstrap.servers=a\ncastellan.console.listener=:1");
    assertRejected("listener can be set only on the command line", cluster);
    Files.writeString(file, "bootstrap.servers=a\ncastellan.console.read.onyl=true");
    assertRejected("Did you mean castellan.console.read.only", cluster);
    Files.writeString(file, "bootstrap.servers=a");
    assertRejected(
        "without a login",
        cluster
            + " --listener 0.0.0.0:8048 --zookeeper zk --override castellan.console.allow.anonymous=true");
    assertRejected("connect.url applies to one cluster", cluster + " --connect http://connect");
    assertRejected("two clusters are named a", cluster + " " + cluster);
    assertRejected("two clusters are named default", "--zookeeper zk --cluster default=" + file);
    assertRejected("../a is not a valid name", "--cluster ../a=" + file);
    assertRejected("not in the format NAME=FILE", "--cluster a");
  }

  @Test
  void incompleteOrUnsafeMailConfigIsRejected() {
    String key = " --override castellan.console.alert.mail.";
    String mail =
        "--bootstrap-server a" + key + "to=ops@example.com" + key + "from=kafka@example.com";
    assertRejected("mail.server is missing", mail);
    assertRejected("ops is not a mail address", mail + key + "to=ops");
    assertRejected("mail.password is missing", mail + key + "server=smtp" + key + "username=me");
    assertRejected("unencrypted", mail + key + "security=none" + key + "password=x");
    assertTrue(parse(mail + key + "server=smtp").alerts().isEnabled());
  }

  private static void assertRejected(String text, String arguments) {
    String message = assertThrows(ConfigException.class, () -> parse(arguments)).getMessage();
    assertTrue(String.valueOf(message).contains(text), message);
  }

  private static ConsoleConfig parse(String arguments) {
    return ConsoleOptions.parse(List.of(arguments.split(" ")));
  }
}
