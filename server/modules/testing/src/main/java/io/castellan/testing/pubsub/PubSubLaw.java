package io.castellan.testing.pubsub;

import java.net.InetSocketAddress;
import java.util.List;

/** The parts of the law. Each history removes what it has created, so a server keeps nothing. */
public enum PubSubLaw {
  MQTT_DELIVERY,
  MQTT_ORDER,
  MQTT_RETAINED,
  MQTT_SESSION,
  MQTT_WILL,
  STOMP_DELIVERY;

  /**
   * The cluster under test.
   *
   * @param faulty whether nodes and links may fail. If not, no request may fail either.
   * @param pauseMs the pause before each step
   */
  public record Target(
      List<InetSocketAddress> mqtt, List<InetSocketAddress> stomp, boolean faulty, int pauseMs) {}

  /**
   * Runs one history, and throws an {@link AssertionError} with its events if it breaks the law.
   */
  public void check(Target target, long seed) {
    ClientHistory history = new ClientHistory(this + "-" + seed, target, seed);
    try (history) {
      switch (this) {
        case MQTT_DELIVERY -> new MqttDeliveryLaw(history).check();
        case MQTT_ORDER -> new MqttOrderLaw(history).check();
        case MQTT_RETAINED -> new MqttRetainedLaw(history).check();
        case MQTT_SESSION -> new MqttSessionLaw(history).check();
        case MQTT_WILL -> new MqttWillLaw(history).check();
        case STOMP_DELIVERY -> new StompDeliveryLaw(history).check();
      }
    } catch (AssertionError | RuntimeException e) {
      throw new AssertionError(history.name + ": " + e.getMessage() + "\n" + history.events(), e);
    }
  }
}
