package io.castellan.server.auth.oauth;

import java.io.IOException;

/** A bearer token that this process presents to brokers. */
record AccessToken(String value, long expiresMs) {
  /** Supplies tokens. Thread-safe; may block. */
  interface Source {
    /** Returns a token that has not expired. */
    AccessToken get() throws IOException;
  }

  /** Returns a description without the token. */
  @Override
  public String toString() {
    return "AccessToken[expiresMs=" + expiresMs + "]";
  }
}
