package io.castellan.server.zk.request;

import io.castellan.server.zk.session.SessionTrackerEntry;

/** Notified on the ensemble lane when a session is attached to or detached from a connection. */
public interface ZkSessionConnectionListener {
  /** A listener that does nothing. */
  ZkSessionConnectionListener NONE =
      new ZkSessionConnectionListener() {
        @Override
        public void onAttached(ZkServerCnxn client, SessionTrackerEntry session) {}

        @Override
        public void onDetached(ZkServerCnxn client, SessionTrackerEntry session) {}
      };

  /** Called when a connection has created or resumed a session. */
  void onAttached(ZkServerCnxn client, SessionTrackerEntry session);

  /** Called when a connection with a session has closed or is about to close. */
  void onDetached(ZkServerCnxn client, SessionTrackerEntry session);
}
