package io.castellan.server.strimzi;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConfigSecrets;
import io.castellan.server.config.ServerPropertiesParser;
import io.castellan.server.config.Settings;
import io.castellan.server.config.dynamic.BrokerConfigLayers;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class KubernetesSecretsTest {
  private static final Map<String, String> PROVIDER =
      Map.of(
          "config.providers", "secrets",
          "config.providers.secrets.class", "io.strimzi.kafka.KubernetesSecretConfigProvider");

  private final TestApiServer api;

  KubernetesSecretsTest(@TempDir Path directory) throws Exception {
    api = new TestApiServer(directory);
    api.put("node", Map.of("b.crt", "B\n", "a.crt", "A", "a.key", "privé"));
  }

  @BeforeEach
  void forgetRequests() {
    api.requests.clear();
  }

  @AfterAll
  void stop() {
    api.close();
  }

  @Test
  void keysOfOneSecretComeFromOneRequest() {
    assertEquals("privé|B\n", resolve("${secrets:shop/node:a.key}|${secrets:shop/node:b.crt}"));
    assertEquals(List.of("/api/v1/namespaces/shop/secrets/node"), api.requests);
  }

  @Test
  void patternJoinsValuesFromThePodsNamespace() {
    assertEquals("A\nB\n", resolve("${secrets:node:*.crt}"));
  }

  @Test
  void busyApiServerIsAskedAgain() {
    api.failures.add(503);

    assertEquals("A", resolve("${secrets:shop/node:a.crt}"));
  }

  @Test
  void refusalIsNotRepeatedAndNamesTheRemedy() {
    api.failures.add(403);

    assertFails("Grant that in a Role", "${secrets:shop/node:a.crt}");
    assertEquals(1, api.requests.size());
  }

  @ParameterizedTest
  @CsvSource({
    "shop/other:a.crt, the Secret does not exist",
    "shop/node:c.crt, the value does not exist",
    "shop/node:[a, not a valid pattern",
    "shop/../configmaps/node:a.crt, must be NAMESPACE/SECRET",
  })
  void badReferenceStopsTheStart(String reference, String reason) {
    assertFails(reason, "${secrets:" + reference + "}");
  }

  @Test
  void tokenIsNotSentToAServerWithAnotherName() {
    String address = System.getProperty("kubernetes.master");
    System.setProperty("kubernetes.master", address.replace("127.0.0.1", "localhost"));
    try {
      assertFails("SSLHandshakeException", "${secrets:shop/node:a.crt}");
    } finally {
      System.setProperty("kubernetes.master", address);
    }
    assertEquals(List.of(), api.requests);
  }

  @Test
  void dynamicConfigFetchesNoSecretWithTheFilesProviderOrItsOwn() {
    String key = "listener.name.plaintext.ssl.keystore.key";
    Map<String, String> reference = Map.of(key, "${secrets:shop/node:a.key}");
    Map<String, String> withOwnProvider = new HashMap<>(PROVIDER);
    withOwnProvider.putAll(reference);

    Map.of(PROVIDER, reference, Map.<String, String>of(), withOwnProvider)
        .forEach((fileKeys, dynamic) -> {
          Settings file = ServerPropertiesParser.of(fileKeys);
          ConfigException refusal =
              assertThrows(
                  ConfigException.class,
                  () -> BrokerConfigLayers.check(file, dynamic, Set.of(key)));
          assertTrue(
              refusal.toString().contains("only server.properties may refer to it"),
              refusal::toString);
        });
    assertEquals(List.of(), api.requests);
  }

  private static void assertFails(String reason, String value) {
    String message = assertThrows(ConfigException.class, () -> resolve(value)).toString();
    assertTrue(message.contains("key: " + value) && message.contains(reason), message);
  }

  private static String resolve(String value) {
    Map<String, String> entries = new HashMap<>(PROVIDER);
    entries.put("key", value);
    return String.valueOf(ConfigSecrets.resolve(entries, Map.of()).get("key"));
  }
}
