package io.castellan.server.tls;

/** Says why BoringSSL cannot serve a TLS config, so that the JDK must. */
final class BoringSslUnusableException extends Exception {
  private static final long serialVersionUID = 1;

  BoringSslUnusableException(String reason) {
    super(reason);
  }
}
