package io.castellan.server.mqtt;

import io.castellan.server.amqp.definition.Definition.ClientState;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.wire.RecordCodec;
import io.castellan.server.amqp.wire.WireId;
import io.castellan.server.logs.Fragments;
import java.util.Collection;
import java.util.stream.Stream;

/**
 * A session's unfinished exchanges of QoS 2. They are stored only if the session can outlive its
 * connection.
 */
final class Qos2Ledger {
  private static final String TABLE = "mqtt-qos2";
  private static final RecordCodec<Entry> CODEC = new RecordCodec<>(Entry.class);

  /** The stored format of an exchange. */
  sealed interface Entry {
    int packetId();
  }

  /**
   * A publish from the client, until its PUBREL.
   *
   * @param hash tells a repeat from another message of a client that has lost its state
   * @param stored whether its queues are known to have it. If not, they recognize its publish id
   */
  @WireId("Received")
  record Received(int packetId, long publishId, int hash, boolean stored) implements Entry {}

  /** A delivery that the client has, until its PUBCOMP. It must not be sent again. */
  @WireId("Released")
  record Released(int packetId, long messageId) implements Entry {}

  private final SessionId id;
  private final Definitions definitions;
  private final FencedWriter writer;

  Qos2Ledger(SessionId id, Definitions definitions, FencedWriter writer) {
    this.id = id;
    this.definitions = definitions;
    this.writer = writer;
  }

  /** A client id has no NUL, so that ends it. */
  Collection<ClientState> states() {
    return definitions
        .table(id.vhost(), TABLE)
        .subMap(id.clientId() + '\0', id.clientId() + '\1')
        .values();
  }

  <T extends Entry> Stream<T> load(Class<T> kind) {
    return states().stream()
        .map(state -> CODEC.fromBytes(Fragments.unescape(state.value())))
        .filter(kind::isInstance)
        .map(kind::cast);
  }

  /** Adds to the writer's next batch. */
  void put(Entry entry) {
    writer.put(
        new ClientState(id.vhost(), TABLE, name(entry), 0, Fragments.escape(CODEC.toBytes(entry))));
  }

  void delete(Entry entry) {
    writer.delete(ClientState.key(id.vhost(), TABLE, name(entry)));
  }

  private String name(Entry entry) {
    return id.clientId() + (entry instanceof Received ? "\0in-" : "\0out-") + entry.packetId();
  }
}
