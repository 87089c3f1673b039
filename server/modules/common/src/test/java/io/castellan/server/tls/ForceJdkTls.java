package io.castellan.server.tls;

import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Makes the servers that a test class starts use the JDK's TLS instead of BoringSSL. */
public final class ForceJdkTls implements BeforeAllCallback, AfterAllCallback {
  @Override
  public void beforeAll(ExtensionContext context) {
    System.setProperty(TlsProvider.PROPERTY, "jdk");
  }

  @Override
  public void afterAll(ExtensionContext context) {
    System.clearProperty(TlsProvider.PROPERTY);
  }
}
