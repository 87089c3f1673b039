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
import java.security.Provider;
import java.security.Security;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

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

  /** The system property that makes all tools share {@link #CLIENT_JARS} too. */
  static final String SHARED_CLIENTS = "castellan.tools.sharedClients";

  /**
   * Matches Kafka's client library and what it and the tools depend on. Most of a tool's CPU time
   * would go into loading and compiling them again. Default client ids count on from run to run.
   */
  private static final Pattern CLIENT_JARS =
      Pattern.compile(
          "/(kafka-clients|zstd-jni|lz4|lz4-java|snappy-java|jose4j|jopt-simple|argparse4j"
              + "|jackson-(core|databind|annotations))-\\d[^/]*\\.jar$");

  private ApacheCliToolWorker() {}

  /** Runs tools until standard input is closed. */
  public static void main(String[] args) throws IOException {
    DataInputStream requests = new DataInputStream(System.in);
    DataOutputStream responses = new DataOutputStream(System.out);
    URL[] jars = urls(args[0]);
    boolean sharedClassLoader = Boolean.getBoolean(SHARED_CLASS_LOADER);
    PrintStream out = CliToolOutputRouter.install(System.err);
    Properties properties = (Properties) System.getProperties().clone();
    ClassLoader libraries =
        new URLClassLoader(sharedJars(jars), ClassLoader.getPlatformClassLoader());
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
      removeToolSecurityProviders(libraries);
      run.write(responses);
      responses.flush();
    }
    Runtime.getRuntime().halt(0);
  }

  private static URL[] sharedJars(URL[] jars) {
    List<URL> shared = new ArrayList<>();
    // A second version of a library only fills gaps, so it must stay behind the other jars.
    Set<String> seen = new HashSet<>();
    for (URL jar : jars) {
      Matcher client = CLIENT_JARS.matcher(jar.getPath());
      if (SHARED_JARS.matcher(jar.getPath()).find()
          || (Boolean.getBoolean(SHARED_CLIENTS) && client.find() && seen.add(client.group(1)))) {
        shared.add(jar);
      }
    }
    return shared.toArray(URL[]::new);
  }

  /**
   * Kafka's clients register SASL providers for the whole JVM. A provider from the class loader of
   * one run would reject the callback classes of the next.
   */
  private static void removeToolSecurityProviders(ClassLoader libraries) {
    for (Provider provider : Security.getProviders()) {
      Class<?> type = provider.getClass();
      if (type.getName().startsWith("org.apache.") && !libraries.equals(type.getClassLoader())) {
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
}
