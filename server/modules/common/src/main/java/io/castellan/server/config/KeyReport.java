package io.castellan.server.config;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The startup warnings about a config: keys that have no effect, unknown keys and syntax problems.
 *
 * @param withoutEffect the Apache keys that have no effect in Castellan, grouped by reason
 * @param unknown one message per unknown or overridden key, with a suggested spelling if any
 * @param warnings the other warnings, each starting with the file or key that it is about
 */
public record KeyReport(
    Map<KeyEffect, List<String>> withoutEffect, List<String> unknown, List<String> warnings) {
  static final String REPORTERS = "metric.reporters";
  static final List<String> BUILT_IN_REPORTERS =
      List.of(
          CruiseControlSettings.REPORTER,
          StrimziReporterSettings.REPORTER,
          "org.apache.kafka.common.metrics.JmxReporter");

  /**
   * Creates a report of ignored and unknown config keys that has no warnings about the config file
   * itself.
   */
  public KeyReport(Map<KeyEffect, List<String>> withoutEffect, List<String> unknown) {
    this(withoutEffect, unknown, List.of());
  }

  static KeyReport of(Settings settings, ListenerSettings listeners) {
    Map<KeyEffect, List<String>> withoutEffect = new EnumMap<>(KeyEffect.class);
    List<String> unknown = new ArrayList<>();
    for (String name : settings.originals().keySet()) {
      String plain = Settings.withoutListener(name);
      String listener = Settings.listenerOf(name);
      ConfigKey key = settings.table().find(plain);
      if (isOutsideTable(name)) {
        // Do not report this key as unknown, because the authorizer, the console or a config
        // provider reads it.
        continue;
      }
      if (TieredStorageSettings.isPluginKey(settings, name)
          || (key != null && key.effect() == KeyEffect.TIERED_STORAGE)) {
        // Tiered storage reports the keys of the store that it does not use.
        if (!TieredStorageSettings.isOn(settings)
            && !name.equals(TieredStorageSettings.SYSTEM_KEY)) {
          add(withoutEffect, KeyEffect.TIERED_STORAGE, name);
        }
      } else if (name.startsWith(CruiseControlSettings.PREFIX)) {
        if (!settings.getList(REPORTERS).contains(CruiseControlSettings.REPORTER)) {
          add(withoutEffect, KeyEffect.CRUISE_CONTROL, name);
        }
      } else if (key != null && StrimziReporterSettings.owns(settings, name)) {
        if (!StrimziReporterSettings.isNamed(settings)) {
          add(withoutEffect, KeyEffect.STRIMZI_REPORTER, name);
        }
      } else if (name.equals(REPORTERS)) {
        settings.getList(REPORTERS).stream()
            .filter(reporter -> !BUILT_IN_REPORTERS.contains(reporter))
            .forEach(reporter -> add(withoutEffect, KeyEffect.PLUGINS, reporter + " in " + name));
      } else if (key == null) {
        unknown.add(settings.diagnostics().unknownKey(name, suggestion(name)));
      } else if (listener != null && !listener.equals(listener.toLowerCase(Locale.ROOT))) {
        String suggestion =
            Settings.LISTENER_PREFIX
                + listener.toLowerCase(Locale.ROOT)
                + name.substring(Settings.LISTENER_PREFIX.length() + listener.length());
        unknown.add(settings.diagnostics().unknownKey(name, suggestion));
      } else if (listener != null
          && !(listener.equals(SchemaRegistryConfig.LISTENER_NAME) && plain.startsWith("ssl."))
          && listeners.listeners().stream()
              .noneMatch(endpoint -> endpoint.name().equalsIgnoreCase(listener))) {
        unknown.add(
            settings.diagnostics().unknownKey(name, null)
                + ": there is no listener named "
                + listener);
      } else if (PerListenerConfigResolver.isJaasWithoutMechanism(name)) {
        add(withoutEffect, KeyEffect.OF_NO_MECHANISM, name);
      } else if (key.effect() != KeyEffect.OBEYED) {
        add(withoutEffect, key.effect(), name);
      } else if (!name.equals(key.name())
          && !DynamicBrokerConfigKeys.takesEffect(name)
          && !PerListenerConfigResolver.isPerListenerKey(plain)) {
        add(withoutEffect, KeyEffect.NOT_BY_LISTENER, name);
      }
    }
    listeners
        .security()
        .forEach((name, security) -> {
          TlsSettings tls = security.tls();
          if (tls != null
              && KafkaTlsConfigReader.ignoresClientAuth(
                  new PerListenerConfigResolver(settings, name), tls)) {
            add(withoutEffect, KeyEffect.NOT_WITH_SASL, "ssl.client.auth for " + name);
          }
        });
    unknown.addAll(OverriddenKeys.ofBroker(settings, listeners));
    return new KeyReport(withoutEffect, unknown, settings.diagnostics().warnings());
  }

  static void add(Map<KeyEffect, List<String>> withoutEffect, KeyEffect effect, String name) {
    withoutEffect.computeIfAbsent(effect, e -> new ArrayList<>()).add(name);
  }

  /**
   * Returns the broker key that an unknown key resembles, or null if the key is known or resembles
   * none.
   */
  static @Nullable String suggestion(String name) {
    ConfigTable table = ConfigTable.broker();
    String plain = Settings.withoutListener(name);
    if (isOutsideTable(name) || table.find(plain) != null) {
      return null;
    }
    List<String> names = new ArrayList<>(table.names());
    names.addAll(AuthorizerSettings.AUTHORIZER_KEYS);
    String nearest = ConfigNameTypoSuggester.nearest(plain, names);
    return nearest == null ? null : name.substring(0, name.length() - plain.length()) + nearest;
  }

  private static boolean isOutsideTable(String name) {
    return AuthorizerSettings.AUTHORIZER_KEYS.contains(name)
        || name.startsWith(ConsoleConfig.PREFIX)
        || ConfigProviderResolver.isProviderDefinitionKey(name);
  }

  /**
   * Returns the log lines about config keys without effect, one line per reason, such as {@code no
   * effect: a, b (tiered storage is off)}.
   */
  public List<String> withoutEffectLines() {
    List<String> lines = new ArrayList<>();
    withoutEffect.forEach((effect, names) ->
        lines.add("no effect: " + String.join(", ", names) + " (" + effect.reason() + ")"));
    return lines;
  }
}
