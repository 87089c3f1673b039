package io.castellan.server.startup;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class ServerCommandLineOptionsTest {
  @Test
  void optionsThatImplyAmqpEnableItOnce() {
    List<String> arguments =
        List.of("--server-properties=s", "--amqp", "--mqtt", "--stomp", "--rabbitmq-conf=r");
    assertEquals(
        1,
        Collections.frequency(
            ServerCommandLineOptions.parse(arguments).overrides(), "castellan.amqp.enable=true"));
  }
}
