package io.castellan.server.lifecycle;

/**
 * Whether the server's classes run inside another application's JVM, in the test kit's class
 * loader. If so, the server leaves JVM-wide state to that application: it registers no MBeans, sets
 * no system properties, changes no log levels and does not load the JVM's default JAAS
 * configuration. It also skips fsyncs. Thread-safe.
 */
public final class EmbeddedModeFlag {
  private static volatile boolean enabled;

  private EmbeddedModeFlag() {}

  /** Enables embedded mode for every server that is started in this class loader from now on. */
  public static void enable() {
    enabled = true;
  }

  public static boolean isEnabled() {
    return enabled;
  }

  /**
   * Returns whether the application's JVM is exiting. The test kit then deletes the files of any
   * server that is still running, so missing files are not a disk failure.
   */
  public static boolean isHostJvmExiting() {
    if (!enabled) {
      return false;
    }
    try {
      // The current thread is no shutdown hook, so this call only tests whether hooks have started.
      Runtime.getRuntime().removeShutdownHook(Thread.currentThread());
      return false;
    } catch (IllegalStateException shutdownInProgress) {
      return true;
    }
  }
}
