package io.castellan.server.zk.request;

import io.castellan.server.zk.session.TrackedZkSession;

/** Notified on the ensemble lane when a session is attached to or detached from a connection. */
public interface ZkSessionAttachListener {
  /** A listener that does nothing. */
  ZkSessionAttachListener NONE =
      new ZkSessionAttachListener() {
        @Override
        public void onAttached(ZkServerConnectionState client, TrackedZkSession session) {}

        @Override
        public void onDetached(ZkServerConnectionState client, TrackedZkSession session) {}
      };

  /** Called when a connection has created or resumed a session. */
  void onAttached(ZkServerConnectionState client, TrackedZkSession session);

  /** Called when a connection with a session has closed or is about to close. */
  void onDetached(ZkServerConnectionState client, TrackedZkSession session);
}
