package io.castellan.testkit;

import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Wraps a test cluster so that JUnit's extension store closes it. JUnit does that after all other
 * extensions' callbacks, so an extension such as Spring's can close its clients while the servers
 * still run. It implements both {@code CloseableResource}, which JUnit requires before 5.13, and
 * {@link AutoCloseable}, which later versions prefer.
 */
@SuppressWarnings("deprecation")
record JUnitClusterResource(EmbeddedCastellan cluster, Runnable onClose)
    implements AutoCloseable, ExtensionContext.Store.CloseableResource {
  @Override
  public void close() {
    onClose.run();
  }
}
