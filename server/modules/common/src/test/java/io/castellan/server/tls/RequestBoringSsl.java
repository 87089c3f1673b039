package io.castellan.server.tls;

import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Makes the servers that a test class starts use BoringSSL even if they require client
 * certificates. {@link ForceJdkTls} on a subclass runs later, and so overrides this.
 */
public final class RequestBoringSsl implements BeforeAllCallback, AfterAllCallback {
  @Override
  public void beforeAll(ExtensionContext context) {
    System.setProperty(TlsProvider.PROPERTY, "boringssl");
  }

  @Override
  public void afterAll(ExtensionContext context) {
    System.clearProperty(TlsProvider.PROPERTY);
  }
}
