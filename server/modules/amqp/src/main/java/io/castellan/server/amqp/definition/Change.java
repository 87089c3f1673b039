package io.castellan.server.amqp.definition;

import io.castellan.amqp.protocol.FieldTable;
import io.castellan.server.amqp.definition.Definition.Member;
import io.castellan.server.amqp.wire.Tagged;
import io.castellan.server.amqp.wire.WireId;
import java.util.List;

/** A request to change the definitions. {@link ChangeRules} works out what follows from it. */
public sealed interface Change {
  /** Adds a definition unless its key is taken. */
  @WireId("Create")
  record Create(Definition definition) implements Change {}

  /** Adds or replaces a definition. Queues and exchanges are never replaced. */
  @WireId("Put")
  record Put(Definition definition) implements Change {}

  /**
   * Deletes a definition, if it exists, and all that depends on it. With {@code ifUnused}, an
   * exchange that has bindings is refused.
   */
  @WireId("Delete")
  record Delete(Definition.Key key, @Tagged(1) boolean ifUnused) implements Change {
    public Delete(Definition.Key key) {
      this(key, false);
    }
  }

  /**
   * Deletes a queue, but not a later one of the same name. With {@code ifUnlinked}, one that has
   * got its topic stays.
   */
  @WireId("DeleteQueue")
  record DeleteQueue(long id, @Tagged(1) boolean ifUnlinked) implements Change {
    public DeleteQueue(long id) {
      this(id, false);
    }
  }

  /**
   * Deletes definitions and then stores client state, all or nothing. It is refused with 405 unless
   * the state under a key has this token, or for 0 is absent; with 506 if there is no room for the
   * state; and with 540 while a member runs an older release. With {@code ifAbsent}, state that
   * exists is not replaced. With {@code deferrable}, no client gets an acknowledgement, so the log
   * may get it a little after the nodes.
   */
  @WireId("Fenced")
  record Fenced(
      Definition.Key fence,
      long token,
      List<Definition.Key> deleted,
      List<Definition.ClientState> stored,
      @Tagged(1) boolean ifAbsent,
      @Tagged(2) boolean deferrable)
      implements Change {
    public Fenced(
        Definition.Key fence,
        long token,
        List<Definition.Key> deleted,
        List<Definition.ClientState> stored) {
      this(fence, token, deleted, stored, false, false);
    }
  }

  /**
   * Replaces the arguments of a queue, as a session does when its expiry changes. With {@code
   * consumed}, it sets {@link Definition.Queue#consumed} instead.
   */
  @WireId("SetArguments")
  record SetArguments(long queueId, FieldTable arguments, @Tagged(1) boolean consumed)
      implements Change {
    public SetArguments(long queueId, FieldTable arguments) {
      this(queueId, arguments, false);
    }
  }

  /** Records that a node has started. In a new cluster, it also creates the defaults. */
  @WireId("Join")
  record Join(Member member, List<Definition> defaults) implements Change {}

  /** Deletes the queues that have ended with a run of a node. */
  @WireId("Down")
  record Down(Member member) implements Change {}
}
