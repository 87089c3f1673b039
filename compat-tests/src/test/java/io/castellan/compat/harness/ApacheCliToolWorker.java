package io.castellan.compat.harness;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.PrintStream;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.security.Permission;
import java.security.Provider;
import java.security.Security;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The main class of a JVM that runs Apache tools on request, one at a time.
 *
 * <p>It reads {@link CliToolRunRequest}s from standard input and writes {@link CliToolResult}s to
 * standard output. Its only argument is the release's class path.
 */
final class ApacheCliToolWorker {
  /** The system property that makes all tools use the same class loader. */
  static final String SHARED_CLASS_LOADER = "castellan.tools.sharedClassLoader";

  /**
   * Matches the jars of the logging libraries and of Scala, which all tools share. Loading them
   * takes about half of a short run, and no tool leaves state in them.
   */
  private static final Pattern SHARED_JARS =
      Pattern.compile(
          "/(slf4j-|log4j-|reload4j-|logback-|scala-library-|scala-reflect-)[^/]*\\.jar$");

  private ApacheCliToolWorker() {}

  /** Runs tools until standard input is closed. */
  public static void main(String[] args) throws IOException {
    DataInputStream requests = new DataInputStream(System.in);
    DataOutputStream responses = new DataOutputStream(System.out);
    URL[] jars = urls(args[0]);
    boolean sharedClassLoader = Boolean.getBoolean(SHARED_CLASS_LOADER);
    PrintStream out = CliToolOutputRouter.install(System.err);
    trapExit();
    Properties properties = (Properties) System.getProperties().clone();
    URL[] sharedJars =
        Stream.of(jars)
            .filter(jar -> SHARED_JARS.matcher(jar.getPath()).find())
            .toArray(URL[]::new);
    ClassLoader libraries = new URLClassLoader(sharedJars, ClassLoader.getPlatformClassLoader());
    URLClassLoader loader = new URLClassLoader(jars, libraries);
    while (requests.read() == CliToolRunRequest.REQUEST_MARKER) {
      CliToolRunRequest request = CliToolRunRequest.read(requests);
      CliToolResult run = new InProcessCliToolInvocation(request, loader).run();
      if (!sharedClassLoader) {
        loader.close();
        loader = new URLClassLoader(jars, libraries);
      }
      out.flush();
      System.setProperties((Properties) properties.clone());
      removeToolSecurityProviders();
      run.write(responses);
      responses.flush();
    }
    Runtime.getRuntime().halt(0);
  }

  /**
   * Kafka's clients register SASL providers for the whole JVM. Each run has its own class loader,
   * so a provider left by one run would reject the callback classes of the next.
   */
  private static void removeToolSecurityProviders() {
    for (Provider provider : Security.getProviders()) {
      if (provider.getClass().getName().startsWith("org.apache.")) {
        Security.removeProvider(provider.getName());
      }
    }
  }

  private static URL[] urls(String classPath) throws MalformedURLException {
    List<URL> urls = new ArrayList<>();
    for (String element : classPath.split(File.pathSeparator, -1)) {
      urls.add(Path.of(element).toUri().toURL());
    }
    return urls.toArray(URL[]::new);
  }

  // The security manager is deprecated for removal, and is unavailable from JDK 24.
  @SuppressWarnings("removal")
  private static void trapExit() {
    System.setSecurityManager(
        new SecurityManager() {
          @Override
          public void checkExit(int status) {
            InProcessCliToolInvocation invocation = InProcessCliToolInvocation.current();
            if (invocation != null) {
              invocation.exit(status);
            }
          }

          @Override
          public void checkPermission(Permission permission) {}

          @Override
          public void checkPermission(Permission permission, Object context) {}
        });
  }
}
