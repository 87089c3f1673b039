package io.castellan.server.tool.localcluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ConfigException;
import io.castellan.server.tool.localcluster.LocalLayout.Port;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class LocalLayoutTest {
  @Test
  void noTwoPortsOfTheLargestClusterAreTheSame() {
    LocalLayout layout =
        LocalLayout.parse(List.of("--cluster", "9", "--mqtt", "--stomp", "--port-offset", "3900"));

    List<Integer> ports =
        Stream.of(Port.values())
            .flatMap(port -> layout.ids().stream().map(id -> layout.port(port, id)))
            .toList();

    assertTrue(layout.requiredPorts().containsAll(List.of(Port.AMQP, Port.MQTT, Port.WEB_STOMP)));
    assertEquals(ports, ports.stream().distinct().filter(port -> port <= 65_535).toList());
  }

  @Test
  void refusesWhatStompCannotRunWith() {
    for (String options :
        List.of("--ensemble 3 --stomp", "--cluster 3 --port-offset 4000 --stomp")) {
      assertThrows(ConfigException.class, () -> LocalLayout.parse(List.of(options.split(" "))));
    }
  }
}
