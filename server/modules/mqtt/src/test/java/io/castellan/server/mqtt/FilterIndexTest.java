package io.castellan.server.mqtt;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FilterIndexTest {
  private final FilterIndex index = new FilterIndex();

  private static MqttSubscription subscription(String prefix, String filter) {
    return new MqttSubscription(prefix + filter, filter, 0, false, false, 0, 0);
  }

  @Test
  void aTopicVisitsOnlyItsOwnFilters() {
    for (int i = 0; i < 2000; i++) {
      index.put(subscription("", "+/" + i + "/#"));
    }
    assertEquals(List.of(subscription("", "+/7/#")), index.candidates("site/7/door"));
  }

  @Test
  void findsWhatTryingEachFilterFinds() {
    Random random = new Random(87);
    List<String> words = List.of("a", "b", "a.b", "", "*", "a*", "$s", ".", "a.*", "+", "+", "#");
    Supplier<String> names =
        () ->
            random
                .ints(1 + random.nextInt(4), 0, words.size())
                .mapToObj(words::get)
                .collect(Collectors.joining("/"));
    Set<MqttSubscription> all = new HashSet<>();
    for (String filter : Stream.generate(names).filter(MqttTopics::isFilter).limit(600).toList()) {
      MqttSubscription next = subscription(random.nextBoolean() ? "" : "$share/g/", filter);
      if (all.add(next)) {
        index.put(next);
      } else {
        all.remove(next);
        index.remove(next);
      }
    }

    for (String topic : Stream.generate(names).filter(MqttTopics::isTopic).limit(500).toList()) {
      List<MqttSubscription> found = index.candidates(topic);
      assertEquals(
          all.stream()
              .filter(each ->
                  MqttTopics.isRouted(each.filter(), topic)
                      || MqttTopics.matches(each.filter(), topic))
              .collect(Collectors.toSet()),
          Set.copyOf(found),
          topic);
      assertEquals(Set.copyOf(found).size(), found.size(), topic);
    }
  }
}
