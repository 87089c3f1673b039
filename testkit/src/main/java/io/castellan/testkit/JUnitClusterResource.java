package io.castellan.testkit;

import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A cluster in JUnit's store. JUnit closes it after all other extensions' callbacks, so Spring, for
 * example, closes its clients while the servers still run. Before 5.13, JUnit closes only a {@code
 * CloseableResource}; later versions prefer {@link AutoCloseable}.
 */
@SuppressWarnings("deprecation")
record JUnitClusterResource(EmbeddedCastellan cluster, Runnable onClose)
    implements AutoCloseable, ExtensionContext.Store.CloseableResource {
  @Override
  public void close() {
    onClose.run();
  }
}
