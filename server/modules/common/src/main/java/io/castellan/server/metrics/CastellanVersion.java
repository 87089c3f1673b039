package io.castellan.server.metrics;

/**
 * The version of the running Castellan build. During a rolling upgrade it must be visible in each
 * node's log, metrics and process table.
 */
public final class CastellanVersion {
  /**
   * The Castellan version including the commit hash, such as {@code 0.6.0-5f467781}. The start
   * scripts pass it in the {@code castellan.version} system property. If that property is not set,
   * this is the jar's version, or empty when not running from a jar.
   */
  public static final String TEXT = text();

  private CastellanVersion() {}

  private static String text() {
    String jarVersion = CastellanVersion.class.getPackage().getImplementationVersion();
    return System.getProperty("castellan.version", jarVersion == null ? "" : jarVersion);
  }
}
