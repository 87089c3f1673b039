package io.castellan.server.zk.request;

import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.jute.JuteWriter;

/** The part of a response that follows the reply header. Immutable. */
@FunctionalInterface
public interface ZkResponseBody {
  /** The body of a successful response that has no fields. */
  ZkResponseBody EMPTY = writer -> {};

  /** Encodes the body. Called on an event loop. */
  void write(JuteWriter writer);

  /** Returns the error code for the reply header. */
  default KeeperError error() {
    return KeeperError.OK;
  }

  /** Returns the empty body of an error response. */
  static ZkResponseBody error(KeeperError error) {
    record Failure(KeeperError error) implements ZkResponseBody {
      @Override
      public void write(JuteWriter writer) {}
    }
    return new Failure(error);
  }
}
