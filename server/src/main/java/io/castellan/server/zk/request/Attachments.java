package io.castellan.server.zk.request;

import io.castellan.server.zk.session.Session;

/** Notified on the ensemble lane when a session is attached to or detached from a connection. */
public interface Attachments {
  /** A listener that does nothing. */
  Attachments UNHEARD =
      new Attachments() {
        @Override
        public void onAttached(Client client, Session session) {}

        @Override
        public void onDetached(Client client, Session session) {}
      };

  /** Called when a connection has created or resumed a session. */
  void onAttached(Client client, Session session);

  /** Called when a connection with a session has closed or is about to close. */
  void onDetached(Client client, Session session);
}
