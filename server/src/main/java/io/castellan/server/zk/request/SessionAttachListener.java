package io.castellan.server.zk.request;

import io.castellan.server.zk.session.TrackedSession;

/** Notified on the ensemble lane when a session is attached to or detached from a connection. */
public interface SessionAttachListener {
  /** A listener that does nothing. */
  SessionAttachListener NONE =
      new SessionAttachListener() {
        @Override
        public void onAttached(ZkClientState client, TrackedSession session) {}

        @Override
        public void onDetached(ZkClientState client, TrackedSession session) {}
      };

  /** Called when a connection has created or resumed a session. */
  void onAttached(ZkClientState client, TrackedSession session);

  /** Called when a connection with a session has closed or is about to close. */
  void onDetached(ZkClientState client, TrackedSession session);
}
