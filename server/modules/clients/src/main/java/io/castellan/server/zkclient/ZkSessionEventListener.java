package io.castellan.server.zkclient;

import io.castellan.zk.protocol.EventType;

/**
 * Receives a {@link ZkClient}'s session state changes and watch events, on the client's executor.
 */
public interface ZkSessionEventListener {
  /** For a client that sets no watches, and learns of failures from its operations. */
  ZkSessionEventListener IGNORE = new ZkSessionEventListener() {};

  /**
   * Called when a new or existing session is connected. An existing session's watches have been
   * restored.
   *
   * @param session the session's id and password
   */
  default void onConnected(ZkSessionCredentials session) {}

  /** Called when the connection is lost. The client reconnects automatically. */
  default void onDisconnected() {}

  /**
   * Called when the session has expired, which also removes its ephemeral nodes and watches. The
   * client creates a new session automatically. Operations that were submitted before this callback
   * are never sent in the new session.
   */
  default void onExpired() {}

  /** Called when the server rejects the credentials. This is final: all later operations fail. */
  default void onAuthFailed() {}

  /**
   * Called when a one-time watch fires.
   *
   * @param path the path without the chroot
   */
  default void onEvent(EventType type, String path) {}
}
