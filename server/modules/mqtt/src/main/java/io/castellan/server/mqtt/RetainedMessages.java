package io.castellan.server.mqtt;

import io.castellan.server.amqp.definition.Definition.ClientState;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.wire.RecordCodec;
import io.castellan.server.logs.Fragments;
import java.util.Collections;
import java.util.NavigableMap;

/**
 * The retained messages, by vhost and topic. Thread-safe.
 *
 * <p>Invariant: a new subscription gets a topic's last message. A publish is routed only after it
 * is retained, and a subscription reads only after it is bound. Both are changes to one log, so
 * whichever comes second sees the first.
 */
final class RetainedMessages {
  static final String TABLE = ClientState.RETAINED;

  private static final RecordCodec<Publication> CODEC = new RecordCodec<>(Publication.class);

  private final Definitions definitions;
  private final boolean enabled;

  RetainedMessages(Definitions definitions, boolean enabled) {
    this.definitions = definitions;
    this.enabled = enabled;
  }

  static Publication read(ClientState state) {
    return CODEC.fromBytes(Fragments.unescape(state.value()));
  }

  /** Adds what a publish changes to a writer's batch, and returns whether there is anything. */
  boolean update(String vhost, Publication message, FencedWriter writer) {
    if (!message.retain() || !enabled) {
      return false;
    } else if (message.payload().length == 0) {
      writer.delete(ClientState.key(vhost, TABLE, message.topic()));
    } else {
      // The token keeps the reaper from deleting a later message.
      long token = message.expiresAtMs() == Publication.NEVER ? 0 : MqttSession.newToken();
      writer.put(
          new ClientState(
              vhost, TABLE, message.topic(), token, Fragments.escape(CODEC.toBytes(message))));
    }
    return true;
  }

  /** Returns those that begin as a filter does before its wildcards. */
  NavigableMap<String, ClientState> candidates(String vhost, String filter) {
    NavigableMap<String, ClientState> table = definitions.table(vhost, TABLE);
    String prefix = filter.replaceFirst("(?s)/?[+#].*", "");
    if (!prefix.isEmpty()) {
      // The digit 0 follows the slash.
      table = table.subMap(prefix, true, prefix + (prefix.equals(filter) ? '\0' : '0'), false);
    }
    return enabled ? table : Collections.emptyNavigableMap();
  }
}
