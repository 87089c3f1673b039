package io.castellan.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Generates the manual's list of config properties from their definitions in the {@code .keys}
 * resource files.
 */
class ConfigPropertyDocsTest {
  private static final Path PAGE = Path.of("..", "docs", "reference", "keys.md");
  private static final String UPDATE = "castellan.docs.update";

  private final StringBuilder page = new StringBuilder();

  @Test
  void configDocumentationMatchesConfigKeyDefinitions() throws IOException {
    page.append(
        """
        # Configuration keys

        Generated from the `.keys` tables in the server's resources; see [Contributing](../develop/contributing.md#build-and-test).
        [Configuration](configuration.md) describes the file syntax.
        """);
    section(
        "server.properties",
        "Dynamic keys can be changed with `castellan config`, per broker or also cluster-wide.",
        ConfigTable.broker());
    section(
        "zoo.cfg",
        "Keys that start with `zookeeper.` are system properties; zoo.cfg takes them without that"
            + " prefix.",
        ConfigTable.zoo());
    section(
        "Topics",
        "All are dynamic. Most defaults are inherited from the broker's keys.",
        ConfigTable.topic());
    section(
        "Groups",
        "All are dynamic. Most defaults are inherited from the broker's keys.",
        ConfigTable.group());
    section("Client metrics subscriptions", "All are dynamic.", ConfigTable.clientMetrics());

    section(
        "Web console",
        "Both server.properties and zoo.cfg accept these keys.",
        ConfigTable.console());
    if (Boolean.getBoolean(UPDATE)) {
      Files.writeString(PAGE, page);
    }
    assertEquals(page.toString(), Files.readString(PAGE), "run with -D" + UPDATE + "=true");
  }

  private void section(String title, String introduction, ConfigTable table) {
    boolean hasScopes = table.equals(ConfigTable.broker());
    page.append("\n## ").append(title).append("\n\n").append(introduction).append("\n\n");
    page.append(
        hasScopes
            ? "| Key | Default | Dynamic | Effect |\n|---|---|---|---|\n"
            : "| Key | Default | Effect |\n|---|---|---|\n");
    Map<KeyEffect, List<String>> withoutEffect = new EnumMap<>(KeyEffect.class);
    for (ConfigKey key : table.keys()) {
      if (key.effect() == KeyEffect.KRAFT || key.effect() == KeyEffect.KRAFT_STYLE_ONLY) {
        row(code(key.name()), defaultOf(key), scopeOf(key), "KRaft mode. " + escape(key.meaning()));
      } else if (key.effect() == KeyEffect.TIERED_STORAGE) {
        row(
            code(key.name()),
            defaultOf(key),
            scopeOf(key),
            "Tiered storage. " + escape(key.meaning()));
      } else if (key.effect() != KeyEffect.OBEYED) {
        withoutEffect.computeIfAbsent(key.effect(), e -> new ArrayList<>()).add(code(key.name()));
      } else if (hasScopes) {
        row(code(key.name()), defaultOf(key), scopeOf(key), escape(key.meaning()));
      } else {
        row(code(key.name()), defaultOf(key), escape(key.meaning()));
      }
    }
    if (!withoutEffect.isEmpty()) {
      page.append("\n| No effect, because | Keys |\n|---|---|\n");
      withoutEffect.forEach((why, names) -> row(escape(why.reason()), String.join(", ", names)));
    }
  }

  private void row(String... cells) {
    page.append("| ").append(String.join(" | ", cells)).append(" |\n");
  }

  private static String defaultOf(ConfigKey key) {
    String text = key.defaultText();
    return text == null || text.isEmpty() ? "" : code(text.replace(",", ", "));
  }

  private static String scopeOf(ConfigKey key) {
    return switch (key.scope()) {
      case READ_ONLY -> "no";
      case PER_BROKER -> "per broker";
      case CLUSTER_WIDE -> "cluster-wide";
    };
  }

  private static String code(String text) {
    return "`" + text + "`";
  }

  private static String escape(String text) {
    return text.replaceAll("[<*|$]", "\\\\$0");
  }
}
