package io.castellan.server.amqp.definition;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.server.amqp.definition.Definition.Binding;
import io.castellan.server.amqp.definition.Definition.Exchange;
import io.castellan.server.amqp.definition.Definition.Member;
import io.castellan.server.amqp.definition.Definition.Permission;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Definition.User;
import io.castellan.server.amqp.definition.Definition.Vhost;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ChangeRulesTest {
  private final Definitions definitions = new Definitions();

  private void create(Definition... added) {
    Stream.of(added)
        .forEach(definition -> ChangeRules.apply(definitions, new Change.Create(definition)));
  }

  private static Queue queue(String name, ShardId shard) {
    return new Queue("v", name, 0, QueueType.CLASSIC, true, false, "", FieldTable.EMPTY, shard);
  }

  @Test
  void deletingAQueueDeletesAChainOfAutoDeleteExchanges() {
    create(Vhost.named("v"), queue("0", ShardId.NONE));
    for (int i = 1; i <= 5000; i++) {
      create(
          new Exchange("v", "" + i, "fanout", true, true, false, FieldTable.EMPTY),
          new Binding("v", "" + i, "" + (i - 1), i == 1, "", FieldTable.EMPTY));
    }
    ChangeRules.apply(definitions, new Change.Delete(Queue.key("v", "0")));
    assertTrue(definitions.all(Exchange.class).noneMatch(Exchange::autoDelete));
    assertEquals(0, definitions.all(Binding.class).count());
  }

  @Test
  void vhostTakesAllThatIsInItAlong() {
    User user = new User("u", "", "", List.of());
    create(Vhost.named("v"), user, new Permission("v", "u", "", "", ""), queue("q", ShardId.NONE));
    ChangeRules.apply(definitions, new Change.Delete(Vhost.named("v").key()));
    assertEquals(List.of(user), List.copyOf(definitions.all()));
    assertEquals(
        "no vhost 'v'",
        assertThrows(AmqpException.class, () -> create(queue("q", ShardId.NONE))).detail());
  }

  @Test
  void restartOfANodeDeletesItsTransientQueuesAndALaterQueueHasANewId() {
    ChangeRules.apply(
        definitions, new Change.Join(new Member(1, "n", 7), List.of(Vhost.named("v"))));
    create(queue("q", ShardId.local(1, 7, 0)));
    long id = requireNonNull(definitions.queue("v", "q")).id();
    ChangeRules.apply(definitions, new Change.Join(new Member(1, "n", 8), List.of()));
    assertTrue(definitions.isDeleted(id));

    create(queue("q", ShardId.local(1, 8, 0)));
    ChangeRules.apply(definitions, new Change.DeleteQueue(id));
    assertEquals(definitions.version(), requireNonNull(definitions.queue("v", "q")).id());
  }

  @Test
  void passwordMatchesTheHashFromRabbitMqsManual() {
    User user =
        new User(
            "u",
            "kI3GCqW5JLMJa4iX1lo7X4D6XbYqlLgxIs30+P6tENUV2POR",
            "rabbit_password_hashing_sha256",
            List.of());
    assertTrue(Passwords.matches(user, "test12"));
    assertFalse(Passwords.matches(user, "test13"));
  }

  @Test
  void patternsHaveLookaheadAndBoundedCost() {
    assertTrue(NamePattern.matches("^(?!amq\\.).*", "orders"));
    assertFalse(NamePattern.matches("^(?!amq\\.).*", "amq.direct"));
    assertFalse(NamePattern.matches("(.*a){20}b", "a".repeat(200)));
  }

  @Test
  void aPatternMayListThousandsOfNames() {
    assertTrue(NamePattern.matches("other|".repeat(5000) + "orders", "x".repeat(100) + "orders"));
  }

  @Test
  void theWriterChecksTheConditionsOfADeletion() {
    Exchange exchange = new Exchange("v", "x", "fanout", true, false, false, FieldTable.EMPTY);
    create(
        Vhost.named("v"),
        queue("q", ShardId.NONE),
        exchange,
        new Binding("v", "x", "q", true, "", FieldTable.EMPTY));
    long id = requireNonNull(definitions.queue("v", "q")).id();
    create(new Definition.TopicLink(id, "t", "id", true, "u", "", List.of(), false));

    assertEquals(List.of(), ChangeRules.apply(definitions, new Change.DeleteQueue(id, true)));
    assertEquals(
        "exchange 'x' in vhost 'v' in use",
        assertThrows(
                AmqpException.class,
                () -> ChangeRules.apply(definitions, new Change.Delete(exchange.key(), true)))
            .detail());
  }
}
