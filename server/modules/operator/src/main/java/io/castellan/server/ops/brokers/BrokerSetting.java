package io.castellan.server.ops.brokers;

import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.client.ConfigResource;
import io.castellan.server.ops.client.KafkaClusterClient;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The value that a config key has on one broker, and where it comes from.
 *
 * @param value null if the key is unset or sensitive
 */
public record BrokerSetting(
    int broker,
    String name,
    @Nullable String value,
    @Nullable String readableValue,
    ConfigResource.Source source,
    boolean readOnly,
    boolean sensitive) {

  /**
   * Returns all keys of some brokers, sorted by name and broker.
   *
   * @param onFailure receives the reason for each broker that is left out
   */
  public static List<BrokerSetting> fetch(
      KafkaClusterClient kafka, Collection<Integer> brokers, Consumer<String> onFailure) {
    List<BrokerSetting> settings = new ArrayList<>();
    for (int id : brokers) {
      try {
        for (ConfigResource.ConfigEntry key : ConfigResource.broker(id).describe(kafka)) {
          settings.add(
              new BrokerSetting(
                  id,
                  key.name(),
                  key.value(),
                  key.readableValue(),
                  key.source(),
                  key.readOnly(),
                  key.sensitive()));
        }
      } catch (OperationException e) {
        onFailure.accept(e.getMessage());
      }
    }
    settings.sort(
        Comparator.comparing(BrokerSetting::name).thenComparingInt(BrokerSetting::broker));
    return settings;
  }

  /** Returns the value for people, with its unit and without a secret. */
  public String describe() {
    return sensitive && source == ConfigResource.Source.DEFAULT
        ? BrokerConfigKeys.UNSET
        : BrokerConfigKeys.display(name, value, sensitive);
  }
}
