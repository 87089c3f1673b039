package io.castellan.server.config.dynamic;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConfigTable;
import io.castellan.server.config.Settings;
import io.castellan.server.config.TopicConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests dynamic config layered on top of server.properties. */
class BrokerConfigLayersTest {
  private static final String FILE_PROVIDER =
      "org.apache.kafka.common.config.provider.FileConfigProvider";

  private static final Settings EMPTY_CONFIG = Settings.of(ConfigTable.broker(), Map.of());

  @Test
  void unresolvableCleanupPolicyNeitherDeletesNorCompacts() {
    Map<String, String> stored =
        Map.of(
            "config.providers", "f",
            "config.providers.f.class",
                "org.apache.kafka.common.config.provider.FileConfigProvider",
            "log.cleanup.policy", "${f:/no/such/file:policy}");
    Settings file = Settings.of(ConfigTable.broker(), Map.of());
    Settings effective =
        BrokerConfigLayers.withoutInvalid(file, stored, Map.of(), problem -> {}).effective();
    TopicConfig topic = TopicConfig.of(Map.of(), effective);
    assertEquals(List.of(false, false), List.of(topic.delete(), topic.compact()));
  }

  @Test
  void resolvesConfigProviderReferencesInDynamicValues(@TempDir Path directory) throws Exception {
    Path file = Files.writeString(directory.resolve("values"), "days=7200000");
    String days = "${file:" + file + ":days}";
    Settings withProviders =
        Settings.of(
            ConfigTable.broker(),
            Map.of("config.providers", "file", "config.providers.file.class", FILE_PROVIDER));
    Map<String, String> withDynamicProvider =
        Map.of(
            "config.providers", "file",
            "config.providers.file.class", FILE_PROVIDER,
            "log.retention.ms", days);
    List<String> problems = new ArrayList<>();

    assertEquals(7_200_000, retention(withProviders, Map.of("log.retention.ms", days), problems));
    assertEquals(7_200_000, retention(EMPTY_CONFIG, withDynamicProvider, problems));
    assertEquals(List.of(), problems);
    // Without a config provider, the reference in log.retention.ms cannot be resolved. The value is
    // skipped as invalid, so the default retention applies.
    assertEquals(604_800_000, retention(EMPTY_CONFIG, Map.of("log.retention.ms", days), problems));
    assertEquals(1, problems.size());
  }

  /**
   * An error must not reveal a value that a config provider read from a file, because a client that
   * may alter configs is not necessarily allowed to read that file.
   */
  @Test
  void validationErrorOmitsValueResolvedFromConfigProvider(@TempDir Path directory)
      throws Exception {
    Path file = Files.writeString(directory.resolve("values"), "password=secret");
    String reference = "${file:" + file + ":password}";
    Map<String, String> stored =
        Map.of(
            "config.providers", "file",
            "config.providers.file.class", FILE_PROVIDER,
            "log.retention.ms", reference);
    ConfigException rejected =
        assertThrows(
            ConfigException.class,
            () -> BrokerConfigLayers.check(EMPTY_CONFIG, stored, Set.of("log.retention.ms")));
    assertEquals(
        "log.retention.ms: " + reference + ": the resolved value is not valid for this key",
        rejected.getMessage());
  }

  /**
   * A validation error may quote the value of any config key, even a key that the update does not
   * change. It must not reveal a value that came from a config provider.
   */
  @Test
  void errorMessageDoesNotRevealValuesThatMayComeFromConfigProvider() {
    ConfigException problem = new ConfigException("listeners: SECRET");
    Map<String, String> own = Map.of("listeners", "x");
    Map<String, String> withReference =
        Map.of("config.providers", "file", "max.connections.per.ip.overrides", "a${file:/k:k}");
    Map<String, String> password =
        Map.of("config.providers", "file", "listener.name.x.ssl.keystore.password", "${file:/k:k}");

    assertEquals(
        "listeners: SECRET",
        BrokerConfigLayers.redactedMessage(problem, EMPTY_CONFIG, List.of(own, password)));
    assertEquals(
        "max.connections.per.ip.overrides: a value from a config provider, or another value, is"
            + " invalid",
        BrokerConfigLayers.redactedMessage(problem, EMPTY_CONFIG, List.of(own, withReference)));
  }

  /**
   * The allowed paths of a config provider in server.properties must also restrict providers that
   * are added dynamically. Otherwise a client that may alter configs could add a provider that
   * reads any file.
   */
  @Test
  void allowedPathsFromServerPropertiesAlsoRestrictDynamicConfigProviders(@TempDir Path directory)
      throws Exception {
    Path allowedDir = Files.createDirectory(directory.resolve("open"));
    Files.writeString(allowedDir.resolve("values"), "days=5");
    Files.writeString(directory.resolve("values"), "days=5");
    Settings limited =
        Settings.of(
            ConfigTable.broker(),
            Map.of(
                "config.providers",
                "file",
                "config.providers.file.class",
                FILE_PROVIDER,
                "config.providers.file.param.allowed.paths",
                allowedDir.toString()));
    String forbiddenReference = ":" + directory + "/values:days}";
    Map<String, String> stored = new HashMap<>();
    stored.put("config.providers", "file,mine");
    stored.put("config.providers.mine.class", FILE_PROVIDER);
    stored.put("config.providers.file.param.allowed.paths", directory.toString());
    for (String rejected : List.of("${file" + forbiddenReference, "${mine" + forbiddenReference)) {
      stored.put("log.retention.ms", rejected);
      assertThrows(
          ConfigException.class,
          () -> BrokerConfigLayers.check(limited, stored, Set.of("log.retention.ms")));
    }
    stored.put("log.retention.ms", "${file:" + allowedDir + "/values:days}");
    BrokerConfigLayers.check(limited, stored, Set.of("log.retention.ms"));
  }

  private static long retention(Settings file, Map<String, String> stored, List<String> problems) {
    Settings effective =
        BrokerConfigLayers.withoutInvalid(file, stored, Map.of(), problems::add).effective();
    return TopicConfig.of(Map.of(), effective).retentionMs();
  }
}
