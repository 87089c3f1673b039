package io.castellan.server.copy;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ConfigKey;
import io.castellan.server.config.ConfigTable;
import io.castellan.server.config.TopicConfig;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** How a mirror or a restore sets up the target's topics. */
public final class TargetOptions {
  @Option(
      names = "--replication-factor",
      paramLabel = "N",
      description =
          "For the topics that it creates (default: the source's, or the number of brokers if that is less)")
  @Nullable Short replicas;

  @Option(
      names = "--topic-config",
      paramLabel = "KEY=VALUE",
      description = "Give every topic this value instead of the source's. May be repeated")
  public Map<String, String> overrides = new TreeMap<>();

  void validate() {
    if (replicas != null && replicas < 1) {
      throw new ConfigException("--replication-factor must be at least 1");
    }
    validate(overrides);
  }

  /** Checks the values of {@code --topic-config}. */
  public static void validate(Map<String, String> overrides) {
    overrides.forEach((name, value) -> {
      ConfigKey key = ConfigTable.topic().find(name);
      if (key == null || name.equals(TopicConfig.COPY_KEY)) {
        throw new ConfigException("--topic-config cannot set " + name);
      }
      key.parse(value);
    });
  }
}
