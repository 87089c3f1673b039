package io.castellan.server.config;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The keys of Strimzi's metrics reporter, which its class name in server.properties turns on. */
public final class StrimziReporterSettings {
  private static final String PACKAGE = "io.strimzi.kafka.metrics.prometheus.";
  private static final String PREFIX = "prometheus.metrics.reporter.";
  private static final String LISTENER = PREFIX + "listener";
  private static final String ENABLE = LISTENER + ".enable";
  private static final String YAMMER_KEY = "kafka.metrics.reporters";

  static final String REPORTER = PACKAGE + "ServerKafkaMetricsReporter";
  public static final String ALLOW_LIST = PREFIX + "allowlist";

  private StrimziReporterSettings() {}

  public static boolean isNamed(Settings settings) {
    return settings.getList("metric.reporters").contains(REPORTER);
  }

  /** The original needs a second class for half of Kafka's metrics. Here the first serves all. */
  static boolean owns(Settings settings, String key) {
    return key.startsWith(PREFIX)
        || (key.equals(YAMMER_KEY)
            && settings.getList(key).equals(List.of(PACKAGE + "ServerYammerMetricsReporter")));
  }

  /**
   * Returns the address to bind, or null if the listener is turned off.
   *
   * @throws ConfigException if it is malformed
   */
  public static @Nullable InetSocketAddress address(Settings settings) {
    // Parsed only here, because Apache Kafka ignores any value unless the reporter is on.
    if (!(Boolean) ValueType.BOOLEAN.parse(ENABLE, settings.getText(ENABLE))) {
      return null;
    }
    String text = settings.getText(LISTENER);
    Matcher url = Pattern.compile("http://\\[?([\\w.:%-]*)]?:(\\d{1,5})").matcher(text);
    if (!url.matches() || Integer.parseInt(url.group(2)) > 65_535) {
      throw ConfigException.invalid(LISTENER, text, "use http://HOST:PORT or http://:PORT");
    }
    int port = Integer.parseInt(url.group(2));
    return url.group(1).isEmpty()
        ? new InetSocketAddress(port)
        : new InetSocketAddress(url.group(1), port);
  }

  /**
   * Parses a value of {@link #ALLOW_LIST}.
   *
   * @throws ConfigException if an entry is not a regular expression
   */
  public static List<Pattern> allowList(String text) {
    try {
      return Stream.of(text.split(",", -1)).map(String::trim).map(Pattern::compile).toList();
    } catch (PatternSyntaxException e) {
      throw ConfigException.invalid(ALLOW_LIST, e.getPattern(), e.getDescription());
    }
  }
}
