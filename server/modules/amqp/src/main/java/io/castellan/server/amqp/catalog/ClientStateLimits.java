package io.castellan.server.amqp.catalog;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.ClientState;
import io.castellan.server.amqp.definition.Definition.Member;
import io.castellan.server.amqp.definition.Definition.Vhost;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.wire.FormatLevel;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateKind;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether the cluster can take a change of client state. The submitting node asks for its
 * own heap. The writer asks again, because only it sees the changes that are in flight.
 * Thread-safe.
 *
 * <p>Invariant: a change that makes no table larger is never refused for lack of room.
 *
 * <p>Any vhost may fill a table up to its cap. Above the cap is a reserve, in which a vhost may
 * grow while it holds less than is left of that. So a vhost that has filled the table leaves room
 * for the others, and so does each of those.
 */
public final class ClientStateLimits {
  private static final Logger log = LoggerFactory.getLogger(ClientStateLimits.class);

  /** A share of the memory is the cap of a table, and the unit of the other limits. */
  private static final int SHARE_DIVISOR = 6;

  /** With its two other tables, MQTT then stays below the memory alarm. */
  private static final double RETAINED_SHARES = 2.25;

  /** After a warning, the next one needs the usage to fall below this first. */
  private static final double RECOVERED_USAGE = 0.6;

  /** A value is copied several times on its way to the log and the other nodes. */
  private static final int VALUE_DIVISOR = 4;

  /** Up to this fraction of a share, a vhost's table may grow although the budget is filling. */
  private static final int RESERVE_DIVISOR = 8;

  /** An existing entry may grow by this much, until its vhost is a quarter share above the cap. */
  private static final int SLACK_BYTES = 1024;

  /** An operator's watermark of 0 is meant to block publishers, not logins. */
  private static final long MIN_MEMORY_BYTES = 16 << 20;

  /** A member's default state budget is this many of its largest messages. */
  private static final int BUDGET_MESSAGES = 5;

  private final StateBudget budget;
  private final long memoryBytes;

  /** Owned by the control lane. */
  private final Set<String> warned = new HashSet<>();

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
    long share = share(definitions);
    long cap = cap(definitions, state.table());
    long wanted = definitions.tableBytes(state.table()) + growth;
    long own = definitions.tableBytes(state.vhost(), state.table()) + growth;
    long reserveLeft = cap + share / 2 - wanted;
    boolean slack =
        growth <= SLACK_BYTES
            && own <= cap + share / 4
            && reserveLeft >= 0
            && definitions.get(state.key()) != null;
    if (growth <= 0 || (session && slack)) {
      return;
    }
    if (state.value().length > share / VALUE_DIVISOR) {
      throw refusal(state, "a value may have at most " + share / VALUE_DIVISOR + " bytes");
    } else if (wanted > cap && own > reserveLeft && !slack) {
      throw refusal(state, "it has reached its limit of " + cap + " bytes");
    }
    // Only sessions may take the last of the budget, since their clients can drain queues.
    boolean crowded = !session && own > share / RESERVE_DIVISOR && growth > budget.room();
    if (crowded || !budget.admitsNew(StateKind.CLIENT_STATE, growth)) {
      throw refusal(state, "a node's heap has no room for more state");
    }
  }

  private long share(Definitions definitions) {
    long smallest = BUDGET_MESSAGES * definitions.maxMessageBytes();
    return (smallest > 0 ? Math.min(smallest, memoryBytes) : memoryBytes) / SHARE_DIVISOR;
  }

  private long cap(Definitions definitions, String table) {
    return (long) (share(definitions) * (table.equals(ClientState.RETAINED) ? RETAINED_SHARES : 1));
  }

  /** Returns how full a table is. It is 1 at the cap, and more in the reserve. */
  public double usage(Definitions definitions, String table) {
    return (double) definitions.tableBytes(table) / cap(definitions, table);
  }

  /** Describes the tables that are nearly full, for an operator. */
  public List<String> warnings(Definitions definitions) {
    return definitions.tableNames().stream()
        .filter(table -> isFilling(definitions, table))
        .sorted()
        .map(table -> warning(definitions, table))
        .toList();
  }

  /** Logs each of those once. Runs on the control lane. */
  void logWarnings(Definitions definitions) {
    warned.removeIf(table -> usage(definitions, table) < RECOVERED_USAGE);
    for (String table : definitions.tableNames()) {
      if (isFilling(definitions, table) && warned.add(table)) {
        log.warn("{}", warning(definitions, table));
      }
    }
  }

  private boolean isFilling(Definitions definitions, String table) {
    return usage(definitions, table) >= StateBudget.WARNING_SHARE;
  }

  private String warning(Definitions definitions, String table) {
    String largest =
        definitions
            .all(Vhost.class)
            .map(Vhost::name)
            .max(Comparator.comparingLong(vhost -> definitions.tableBytes(vhost, table)))
            .orElse("");
    return "The store %s is %s%% full, and vhost '%s' has the most in it. At 100%%, that vhost can add no entry. Delete those that are no longer needed, or raise -Xmx on every node"
        .formatted(table, (int) (100 * usage(definitions, table)), largest);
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
