package io.castellan.server.kafka.handler.config;

import io.castellan.server.config.dynamic.ConfigDescription;
import io.castellan.server.config.dynamic.ConfigSource;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.admin.ConfigCalls;
import io.castellan.server.kafkaclient.admin.ConfigTarget;
import java.util.List;

/**
 * Tells other brokers how much state this one could take over, in the way of {@link
 * ConnectedClientsReport}.
 */
public final class StateRoomReport {
  static final String KEY = "castellan.state.room.bytes";

  private StateRoomReport() {}

  /** Returns the call that asks a broker. One that does not know the key has no room. */
  public static KafkaCall<?, Long> ask(int broker) {
    return ConfigCalls.describe(ConfigTarget.broker(broker), List.of(KEY))
        .map(config -> config.value(KEY).map(Long::valueOf).orElse(0L));
  }

  static ConfigDescription describe() {
    return new ConfigDescription(
        KEY,
        null,
        Long.toString(StateBudget.PROCESS.room()),
        ConfigSource.DEFAULT,
        false,
        true,
        List.of(),
        "The bytes by which the state can grow without a warning.");
  }
}
