package io.castellan.testkit;

import io.castellan.testkit.internal.ServerHandle;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.net.JarURLConnection;
import java.net.URL;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import java.util.Map;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import org.jspecify.annotations.Nullable;

/**
 * Loads the server and its libraries from a directory inside the test kit's jar, where the
 * application cannot see them. Of the application's classes, the server sees only SLF4J, so that it
 * logs through the application's back end. One instance serves all nodes of a JVM, so only the
 * first start pays for class loading.
 */
final class ServerClassLoader extends ClassLoader {
  static {
    registerAsParallelCapable();
  }

  private static final String PACKED_DIRECTORY = "META-INF/castellan/server/";
  private static final String ENTRY_POINT =
      "io.castellan.testkit.internal.ClassLoaderIsolatedServer";
  private static final ServerClassLoader INSTANCE = new ServerClassLoader();

  /**
   * The directory in the test kit's jar that holds the server's classes. It is the empty string in
   * an IDE or an unpackaged build, where the server is on the ordinary class path.
   */
  private final String directory;

  /**
   * The test kit's jar. Reading classes directly from it is faster than searching the class path
   * for each one.
   */
  private final @Nullable JarFile jar;

  private final boolean sharesSlf4j;

  private ServerClassLoader() {
    // This loader does not delegate to its parent first. It still needs a parent, because Log4j
    // finds the application's logger context by walking up from the caller's class loader.
    super("castellan", ServerClassLoader.class.getClassLoader());
    URL packed = getParent().getResource(PACKED_DIRECTORY + fileOf(ENTRY_POINT));
    directory = packed == null ? "" : PACKED_DIRECTORY;
    jar = packed == null ? null : jarOf(packed);
    sharesSlf4j = getParent().getResource(fileOf("org.slf4j.LoggerFactory")) != null;
    String version = ServerClassLoader.class.getPackage().getImplementationVersion();
    definePackage("io.castellan.server.metrics", null, null, null, null, version, null, null);
  }

  /**
   * Creates a node that has not started yet.
   *
   * @throws IllegalArgumentException if the config is invalid
   */
  static ServerHandle newServer(EmbeddedNodeConfig config) {
    try {
      return INSTANCE
          .loadClass(ENTRY_POINT)
          .asSubclass(ServerHandle.class)
          .getConstructor(Map.class, Map.class, Map.class)
          .newInstance(config.zooCfg(), config.zooKeeperProperties(), config.broker());
    } catch (InvocationTargetException e) {
      throw e.getCause() instanceof RuntimeException cause
          ? cause
          : new IllegalStateException("Cannot load the embedded server", e.getCause());
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("The castellan-testkit jar does not contain the server", e);
    }
  }

  @Override
  protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
    if (name.equals(ServerHandle.class.getName())
        || (sharesSlf4j && name.startsWith("org.slf4j."))) {
      return getParent().loadClass(name);
    }
    // Hide Java Flight Recorder from Netty. Otherwise Netty registers its buffer events in the
    // application's JVM, which takes about 0.1 s. Setting io.netty.jfr.enabled=true turns those
    // events back on.
    if (name.equals("jdk.jfr.FlightRecorder") && !Boolean.getBoolean("io.netty.jfr.enabled")) {
      throw new ClassNotFoundException(name);
    }
    if (name.startsWith("java.")) {
      return getPlatformClassLoader().loadClass(name);
    }
    synchronized (getClassLoadingLock(name)) {
      Class<?> loaded = findLoadedClass(name);
      return loaded != null ? loaded : findClass(name);
    }
  }

  @Override
  protected Class<?> findClass(String name) throws ClassNotFoundException {
    try {
      byte[] bytes = read(fileOf(name));
      if (bytes == null) {
        return getPlatformClassLoader().loadClass(name);
      }
      return defineClass(name, bytes, 0, bytes.length, getClass().getProtectionDomain());
    } catch (IOException e) {
      throw new ClassNotFoundException(name, e);
    }
  }

  /**
   * Reads a class or resource file of the embedded server. Returns null if the file does not exist
   * or is part of the JDK.
   */
  private byte @Nullable [] read(String name) throws IOException {
    if (jar != null) {
      JarEntry entry = jar.getJarEntry(directory + name);
      return entry == null ? null : read(jar, entry);
    }
    URL file = getResource(name);
    if (file == null || file.getProtocol().equals("jrt")) {
      return null;
    }
    try (InputStream in = file.openStream()) {
      return in.readAllBytes();
    }
  }

  private static byte[] read(JarFile jar, JarEntry entry) throws IOException {
    try (InputStream in = jar.getInputStream(entry)) {
      return in.readAllBytes();
    }
  }

  private static @Nullable JarFile jarOf(URL file) {
    try {
      if (file.openConnection() instanceof JarURLConnection connection) {
        // Disable caching, because a cached JarFile is shared and other code could close it.
        connection.setUseCaches(false);
        return connection.getJarFile();
      }
      return null;
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot read " + file, e);
    }
  }

  @Override
  public @Nullable URL getResource(String name) {
    return getParent().getResource(directory + name);
  }

  @Override
  public Enumeration<URL> getResources(String name) {
    URL found = getResource(name);
    return Collections.enumeration(found == null ? List.of() : List.of(found));
  }

  private static String fileOf(String className) {
    return className.replace('.', '/') + ".class";
  }
}
