package io.castellan.server.metrics;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The labels that distinguish one time series of a metric from the others. JMX calls them key
 * properties, and Apache Kafka calls them tags.
 *
 * @param namesAndValues each label's name followed by its value, in export order
 */
public record MetricLabels(List<String> namesAndValues) {
  /** The empty set of labels, for a metric that has only one time series. */
  public static final MetricLabels NONE = new MetricLabels(List.of());

  /**
   * Creates labels from alternating names and values. A label whose value is null or empty is left
   * out, as both Prometheus and Apache Kafka's MBean names treat it as absent.
   */
  public static MetricLabels of(@Nullable String... namesAndValues) {
    List<String> present = new ArrayList<>(namesAndValues.length);
    for (int i = 0; i < namesAndValues.length; i += 2) {
      String value = namesAndValues[i + 1];
      if (value != null && !value.isEmpty()) {
        present.add(Objects.requireNonNull(namesAndValues[i]));
        present.add(value);
      }
    }
    return new MetricLabels(present);
  }

  /** Returns a copy of these metric labels with the given label appended. */
  public MetricLabels with(String name, String value) {
    List<String> extended = new ArrayList<>(namesAndValues);
    extended.add(name);
    extended.add(value);
    return new MetricLabels(extended);
  }

  /** Returns the value of a label, or null if it is absent. */
  public @Nullable String get(String name) {
    for (int i = 0; i < namesAndValues.size(); i += 2) {
      if (namesAndValues.get(i).equals(name)) {
        return namesAndValues.get(i + 1);
      }
    }
    return null;
  }

  public boolean isEmpty() {
    return namesAndValues.isEmpty();
  }

  /** Passes each label's name and value to the action. */
  public void forEach(BiConsumer<String, String> action) {
    for (int i = 0; i < namesAndValues.size(); i += 2) {
      action.accept(namesAndValues.get(i), namesAndValues.get(i + 1));
    }
  }
}
