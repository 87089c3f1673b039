package io.castellan.server.console.connect;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConnectorSecretsTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "database.password | s3cr3t",
        "aws.secret.access.key | s3cr3t",
        "api.key | s3cr3t",
        "value.converter.basic.auth.user.info | me:s3cr3t",
        "producer.override.sasl.jaas.config | s3cr3t",
        "declared | s3cr3t",
        "connection.url | jdbc:postgresql://db/shop?user=me&password=s3cr3t",
        "connection.uri | mongodb://me:s3cr3t@db/shop",
        "connection.uri | amqp://me:s3cr3t@x@db",
        "connection.url | jdbc:oracle:thin:me/s3cr3t@db:1521/shop",
        "options | {\"token\": \"s3cr3t\"}"
      })
  void secretIsHiddenInTheConfigAndInErrors(String key, String value) {
    var secrets = new ConnectorSecrets(Map.of(key, value), Set.of("declared"));

    assertEquals(Map.of(key, "[hidden]"), secrets.config());
    assertEquals(
        "Invalid value [hidden] for it", secrets.hide("Invalid value " + value + " for it"));
  }

  @Test
  void ordinaryValuesAreShownIfThePluginIsKnown() {
    var config =
        Map.of(
            "key.converter",
            "a.B",
            "topics",
            "orders",
            "connection.url",
            "jdbc:postgresql://db:5432/shop");

    assertEquals(config, new ConnectorSecrets(config, Set.of()).config());
    assertEquals(
        Map.of("key.converter", "a.B", "topics", "orders", "connection.url", "[hidden]"),
        new ConnectorSecrets(config, null).config());
  }

  @Test
  void errorLosesShortSecretsAndCredentialsThatAreNotInTheConfig() {
    var secrets =
        new ConnectorSecrets(
            Map.of("password", "on", "url", "${file:db.properties:url}"), Set.of());

    assertEquals(
        "Connection [hidden] to pg://me:[hidden]@db?sslpassword=[hidden]&a=1",
        secrets.hide("Connection on to pg://me:$1@db?sslpassword=x&a=1"));
  }
}
