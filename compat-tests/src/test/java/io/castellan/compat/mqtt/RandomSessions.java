package io.castellan.compat.mqtt;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/**
 * Random steps of four MQTT clients, in the words of {@link MqttScript}.
 *
 * <p>It avoids what the standard leaves open: a client's filters do not overlap, and a share group
 * has one member. It also avoids three faults of Mosquitto 2.0.11, which sends no will on a
 * takeover, sends retained messages to shared subscriptions, and keeps a subscription's options
 * when it is replaced.
 */
final class RandomSessions {
  private static final class Device {
    final String name;
    final int level;
    final List<String> filters = new ArrayList<>();
    boolean online;
    boolean lasting;
    boolean hasWill;

    Device(String name, int level) {
      this.name = name;
      this.level = level;
    }
  }

  private final List<Device> devices =
      List.of(new Device("a", 4), new Device("b", 4), new Device("c", 5), new Device("d", 5));
  private final Random random;
  private final List<String> topics = new ArrayList<>();
  private int messages;

  RandomSessions(int seed) {
    random = new Random(seed);
    while (topics.size() < 8) {
      StringBuilder topic = new StringBuilder(oneOf("x", "x", "x.y", "*", "$d", "/x"));
      for (int more = random.nextInt(3); more > 0; more--) {
        topic.append('/').append(oneOf("x", "y", "", ".", "*", "$d", "%c3%a9"));
      }
      topics.add(topic.toString());
    }
  }

  String next() {
    Device device = pick(devices);
    return device.name + " " + (device.online ? act(device) : connect(device));
  }

  private String act(Device device) {
    int roll = random.nextInt(20);
    if (roll < 10) {
      return "publish " + message();
    } else if (roll < 16) {
      return subscribe(device, filter(device));
    } else if (roll < 17) {
      return unsubscribe(device, filter(device));
    } else if (roll < 18 && !device.hasWill) {
      return connect(device);
    }
    device.online = false;
    return oneOf("drops", "disconnect");
  }

  private String connect(Device device) {
    boolean resume = random.nextInt(4) > 0 && (device.lasting || !device.online);
    if (!resume || !device.lasting) {
      device.filters.clear();
    }
    device.lasting = resume || (device.level == 5 && random.nextBoolean());
    device.online = true;
    device.hasWill = random.nextInt(3) == 0;
    return "connect level="
        + device.level
        + (resume ? " resume" : "")
        + (device.lasting ? " session-expiry=600" : "")
        + (device.hasWill ? " will " + message() : "");
  }

  private String message() {
    return pick(topics)
        + (random.nextInt(8) == 0 ? " ''" : " m" + ++messages)
        + " qos="
        + random.nextInt(3)
        + oneOf("", " retain")
        + oneOf("", "", " content-type=c property=k:1", " response-topic=r.s/t correlation=%ff");
  }

  private String filter(Device device) {
    if (!device.filters.isEmpty() && random.nextInt(4) == 0) {
      return pick(device.filters);
    }
    List<String> levels = new ArrayList<>();
    for (String level : pick(topics).split("/", -1)) {
      if (!levels.contains("#")) {
        levels.add(oneOf(level, level, level, "+", "+", "#"));
      }
    }
    String filter = String.join("/", levels);
    boolean shared = device.level == 5 && !filter.startsWith("$") && random.nextInt(6) == 0;
    return (shared ? "$share/" + device.name + "/" : "") + filter;
  }

  private String subscribe(Device device, String filter) {
    for (String other : device.filters) {
      if (!other.equals(filter) && overlap(levels(other), levels(filter))) {
        return unsubscribe(device, other);
      }
    }
    device.filters.remove(filter);
    device.filters.add(filter);
    int options = filter.hashCode() + device.name.hashCode();
    return "subscribe "
        + filter
        + ",qos="
        + random.nextInt(3)
        + ",retain-handling="
        + (filter.startsWith("$share") ? "2" : oneOf("0", "0", "1", "2"))
        + (options % 3 == 0 && !filter.startsWith("$share") ? ",no-local" : "")
        + (options % 2 == 0 ? ",retain-as-published" : "")
        + oneOf("", " subscription-id=" + (1 + random.nextInt(300)));
  }

  private static String unsubscribe(Device device, String filter) {
    device.filters.remove(filter);
    return "unsubscribe " + filter;
  }

  private static List<String> levels(String filter) {
    return List.of(filter.replaceFirst("^\\$share/./", "").split("/", -1));
  }

  private static boolean overlap(List<String> one, List<String> other) {
    if (one.equals(other) || one.equals(List.of("#")) || other.equals(List.of("#"))) {
      return true;
    }
    return !one.isEmpty()
        && !other.isEmpty()
        && (one.get(0).equals(other.get(0)) || one.get(0).equals("+") || other.get(0).equals("+"))
        && overlap(one.subList(1, one.size()), other.subList(1, other.size()));
  }

  private String oneOf(String... choices) {
    return pick(List.of(choices));
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
