package io.castellan.testing.pubsub;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Between persistent sessions, each subscriber gets each message in its publisher's order, and so
 * does some member of each shared group in any order. With QoS 2 at both ends, it comes once.
 */
final class MqttDeliveryLaw {
  private static final int STEPS = 150;

  /** One subscriber, or the members of a shared subscription. */
  private record Audience(String name, int qos, List<MqttDevice> members) {
    List<String> received(String topic) {
      return members.stream()
          .flatMap(member -> member.received.stream())
          .filter(packet -> packet.topic().equals(topic))
          .map(BlockingMqtt.Packet::payload)
          .toList();
    }
  }

  private record Source(MqttDevice device, int qos, String topic, List<String> sent) {}

  private final ClientHistory history;
  private final List<Source> sources = new ArrayList<>();
  private final List<Audience> audiences = new ArrayList<>();
  private final List<MqttDevice> devices = new ArrayList<>();

  MqttDeliveryLaw(ClientHistory history) {
    this.history = history;
  }

  void check() {
    String filter = history.name + "/+";
    for (int qos = 1; qos <= 2; qos++) {
      sources.add(
          new Source(
              device("publisher" + qos), qos, history.name + "/qos." + qos, new ArrayList<>()));
      addAudience("subscriber" + qos, filter, qos, 1);
      addAudience("group" + qos, "$share/group" + qos + "/" + filter, qos, 2);
    }
    history.steps(STEPS, this::step);
    history.settle(this::due);
    for (Audience audience : audiences) {
      for (Source source : sources) {
        List<String> received = audience.received(source.topic());
        String what = source.topic() + " at " + audience.name();
        if (audience.members().size() == 1) {
          assertEquals(
              source.sent(), received.stream().distinct().toList(), "The order of " + what);
        }
        if (source.qos() == 2 && audience.qos() == 2) {
          assertEquals(
              source.sent().size(), received.size(), "Duplicates of " + what + ": " + received);
        }
      }
    }
    devices.forEach(device -> history.endSession(device.id));
  }

  private MqttDevice device(String role) {
    MqttDevice device = new MqttDevice(history, role);
    devices.add(device);
    return device;
  }

  private void addAudience(String name, String filter, int qos, int members) {
    audiences.add(
        new Audience(
            name,
            qos,
            IntStream.range(0, members)
                .mapToObj(i -> device(name + "." + i).subscribe(filter, qos))
                .toList()));
  }

  private void step() {
    MqttDevice device;
    if (history.random.nextInt(3) == 0) {
      Source source = history.pick(sources);
      device = source.device();
      device.receive(history.random.nextInt(12));
      for (int i = history.random.nextInt(4); i > 0; i--) {
        String payload = Integer.toString(source.sent().size());
        if (device.publish(source.topic(), source.qos(), payload)) {
          source.sent().add(payload);
        }
      }
    } else {
      device = history.pick(devices);
      device.receive(history.random.nextInt(20));
    }
    // At once, while the server is still working on those packets.
    switch (history.random.nextInt(12)) {
      case 0 -> device.cut();
      case 1 -> device.loseResponse();
      case 2 -> device.takeOver();
      default -> {}
    }
  }

  private List<String> due() {
    List<String> due = new ArrayList<>();
    devices.forEach(device -> due.addAll(device.catchUp()));
    for (Audience audience : audiences) {
      for (Source source : sources) {
        List<String> missing = new ArrayList<>(source.sent());
        missing.removeAll(audience.received(source.topic()));
        if (!missing.isEmpty()) {
          due.add(audience.name() + ": " + source.topic() + " " + missing);
        }
      }
    }
    return due;
  }
}
