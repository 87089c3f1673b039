package io.castellan.server.kafkaclient.admin;

import io.castellan.server.config.dynamic.ConfigSource;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The config of one resource. It has no entries after a failure. */
public record DescribedConfig(ConfigTarget target, List<Entry> entries, AdminError error) {
  /** A key with its effective value, which is null if it is unset or sensitive. */
  public record Entry(
      String name,
      @Nullable String value,
      ConfigSource source,
      boolean readOnly,
      boolean sensitive,
      @Nullable String documentation) {}

  /** Returns this config, or throws as {@link AdminError#check} does. */
  public DescribedConfig orThrow(String attempt) {
    error.check(attempt);
    return this;
  }

  public Optional<String> value(String key) {
    return entries.stream().filter(entry -> entry.name.equals(key)).findAny().map(Entry::value);
  }

  /** Returns the entries that are set on the resource itself. The defaults list no others. */
  public List<Entry> own() {
    return target.equals(ConfigTarget.ALL_BROKERS)
        ? entries
        : entries.stream().filter(entry -> entry.source == target.ownSource()).toList();
  }

  /** Returns whether a change has been applied. A hidden value counts as the new one. */
  public boolean shows(ConfigEdit edit) {
    for (Entry entry : own()) {
      if (entry.name.equals(edit.key())) {
        return edit.value() != null && (entry.value == null || entry.value.equals(edit.value()));
      }
    }
    return edit.value() == null;
  }
}
