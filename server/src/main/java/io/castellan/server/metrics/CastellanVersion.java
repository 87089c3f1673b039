package io.castellan.server.metrics;

/**
 * The version of the running Castellan build. During a rolling upgrade it must be visible in each
 * node's log, metrics and process table.
 */
public final class CastellanVersion {
  /**
   * The version with its commit, such as {@code 0.1.0-5f467781}, which the start scripts pass in
   * {@code castellan.version}. Without that property it is the jar's version, or empty if there is
   * no jar.
   */
  public static final String TEXT = text();

  private CastellanVersion() {}

  private static String text() {
    String jarVersion = CastellanVersion.class.getPackage().getImplementationVersion();
    return System.getProperty("castellan.version", jarVersion == null ? "" : jarVersion);
  }
}
