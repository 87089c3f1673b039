package io.castellan.server.amqp.broker;

import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.server.amqp.broker.VhostAccess.Right;
import io.castellan.server.amqp.definition.Definition.Exchange;
import io.castellan.server.amqp.definition.Definition.TopicPermission;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.testing.Seeds;
import java.net.InetAddress;
import java.util.List;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class VhostAccessTest {
  private static final Exchange EXCHANGE =
      new Exchange("/", "x", "topic", true, false, false, FieldTable.EMPTY);
  private static final String OWN = "^d\\.{client_id}\\.x$";

  private final Definitions definitions = new Definitions();

  private VhostAccess device(String user, String id, String regex) {
    definitions.put(new TopicPermission("/", user, "x", regex, regex));
    return new VhostAccess(definitions, "/", user, InetAddress.getLoopbackAddress(), id);
  }

  private static void assertRefused(VhostAccess access, Right right, String key) {
    assertThrows(
        AmqpException.class, () -> access.checkTopic(right, EXCHANGE, key), access.clientId());
  }

  @Test
  void anyIdAndUserNameStayText() {
    List<String> parts =
        List.of(
            "a,1, ,.*,|,(,),[,\\,\\E,\\Q,$1,#,\n,{vhost},{client_id},{username},é,😀".split(","));
    Random random = new Random(0);
    for (int i = 0; i < 100 * Seeds.count(5); i++) {
      String text =
          random
              .ints(1 + i % 5, 0, parts.size())
              .mapToObj(parts::get)
              .collect(Collectors.joining());
      for (VhostAccess access :
          List.of(
              device("u", text, "(?x)" + OWN),
              device(text, "other", OWN.replace("client_id", "username")))) {
        access.checkTopic(Right.WRITE, EXCHANGE, "d." + text + ".x");
        assertRefused(access, Right.WRITE, "d.other.x");
      }
    }
  }

  @Test
  void anIdMayHaveDotsButIsNeverAWildcard() {
    device("u", "v1.0", OWN).checkTopic(Right.READ, EXCHANGE, "d.v1.0.x");
    for (String id : List.of("#", "*", "a.#")) {
      assertRefused(device("u", id, OWN), Right.READ, "d." + id + ".x");
    }
  }

  @Test
  void aDeviceCompilesItsExpressionOnceForEachChange() {
    VhostAccess access = device("u", "a", OWN);
    Predicate<String> first = access.expanded(Right.WRITE, OWN);
    access.checkTopic(Right.READ, EXCHANGE, "d.a.x");
    access.checkTopic(Right.WRITE, EXCHANGE, "d.a.x");
    assertSame(first, access.expanded(Right.WRITE, OWN));
    device("u", "a", "^{client_id}");
    assertRefused(access, Right.WRITE, "d.a.x");
  }
}
