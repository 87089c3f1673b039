package io.castellan.server.amqp.catalog;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.ClientState;
import io.castellan.server.amqp.definition.Definition.Member;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.wire.FormatLevel;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateKind;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Decides whether the cluster can take a change of client state. The submitting node asks for its
 * own heap. The writer asks again, because only it sees the changes that are in flight.
 * Thread-safe.
 *
 * <p>Invariant: a change that makes no table larger is never refused for lack of room.
 */
final class ClientStateLimits {
  /** MQTT has three tables, so together they stay far below the memory alarm. */
  private static final int TABLE_DIVISOR = 6;

  /** A value is copied several times on its way to the log and the other nodes. */
  private static final int VALUE_DIVISOR = 4;

  /** Up to this fraction of its cap, a table may grow although other state fills the budget. */
  private static final int RESERVE_DIVISOR = 8;

  /** An existing session may grow by this much, until its table is a quarter above the cap. */
  private static final int SLACK_BYTES = 1024;

  /** An operator's watermark of 0 is meant to block publishers, not logins. */
  private static final long MIN_MEMORY_BYTES = 16 << 20;

  /** A member's default state budget is this many of its largest messages. */
  private static final int BUDGET_MESSAGES = 5;

  private final StateBudget budget;
  private final long memoryBytes;

  ClientStateLimits(StateBudget budget, long alarmBytes) {
    this.budget = budget;
    memoryBytes = Math.min(budget.limit(), Math.max(MIN_MEMORY_BYTES, alarmBytes));
  }

  /** Throws {@link AmqpException} if a change is refused. */
  void check(Definitions definitions, Change change) {
    if ((change instanceof Change.Fenced || change instanceof Change.SetArguments)
        && definitions.level() < FormatLevel.CLIENT_STATE) {
      List<String> older =
          definitions
              .all(Member.class)
              .filter(member -> member.level() < FormatLevel.CLIENT_STATE)
              .map(Member::name)
              .sorted()
              .toList();
      throw new AmqpException(
          ReplyCode.NOT_IMPLEMENTED,
          "sessions and retained messages cannot be stored until these nodes are upgraded: "
              + String.join(", ", older));
    } else if (change instanceof Change.Fenced fenced) {
      checkRoom(definitions, fenced);
    }
  }

  private void checkRoom(Definitions definitions, Change.Fenced change) {
    Map<String, Long> growth = new HashMap<>();
    Set<Definition.Key> replaced = new HashSet<>(change.deleted());
    for (ClientState state : change.stored()) {
      growth.merge(state.table(), state.heapBytes(), Long::sum);
      replaced.add(state.key());
    }
    for (Definition.Key key : replaced) {
      if (definitions.get(key) instanceof ClientState old) {
        growth.merge(old.table(), -old.heapBytes(), Long::sum);
      }
    }
    for (ClientState state : change.stored()) {
      boolean session = state.token() != 0 && state.key().equals(change.fence());
      checkRoom(definitions, state, session, growth.getOrDefault(state.table(), 0L));
    }
  }

  private void checkRoom(Definitions definitions, ClientState state, boolean session, long growth) {
    long smallest = BUDGET_MESSAGES * definitions.maxMessageBytes();
    long cap = (smallest > 0 ? Math.min(smallest, memoryBytes) : memoryBytes) / TABLE_DIVISOR;
    long wanted = definitions.tableBytes(state.table()) + growth;

    if (growth <= 0
        || (session
            && growth <= SLACK_BYTES
            && wanted <= cap + cap / 4
            && definitions.get(state.key()) != null)) {
      return;
    }
    if (state.value().length > cap / VALUE_DIVISOR) {
      throw refusal(state, "a value may have at most " + cap / VALUE_DIVISOR + " bytes");
    } else if (wanted > cap) {
      throw refusal(state, "it has reached its limit of " + cap + " bytes");
    }
    // Only sessions may take the last of the budget, since their clients can drain queues.
    boolean crowded = !session && wanted > cap / RESERVE_DIVISOR && growth > budget.room();
    if (crowded || !budget.admitsNew(StateKind.CLIENT_STATE, growth)) {
      throw refusal(state, "a node's heap has no room for more state");
    }
  }

  private static AmqpException refusal(ClientState state, String reason) {
    return new AmqpException(
        ReplyCode.RESOURCE_ERROR,
        "cannot add to "
            + state.table()
            + ": "
            + reason
            + ". A larger -Xmx on every node makes room");
  }
}
