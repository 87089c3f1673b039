package io.castellan.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the preloading tasks directly, because the server ignores their failures. */
class StartupPreloaderTest {
  @ParameterizedTest
  @ValueSource(strings = {"openClassPathJars", "initializeJdk", "initializeCodecs"})
  void taskSucceedsWithoutInitializingNettyOrLogging(String task) throws Exception {
    List<URL> classPath = new ArrayList<>();
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      classPath.add(Path.of(entry).toUri().toURL());
    }
    List<String> loaded = new ArrayList<>();
    try (URLClassLoader loader =
        new URLClassLoader(classPath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader()) {
          @Override
          protected Class<?> findClass(String name) throws ClassNotFoundException {
            loaded.add(name);
            return super.findClass(name);
          }
        }) {
      Method method = loader.loadClass(StartupPreloader.class.getName()).getDeclaredMethod(task);
      method.setAccessible(true);
      method.invoke(null);
    }

    assertTrue(loaded.contains(StartupPreloader.class.getName()));
    // Reflection loads ByteBuf without initializing it. Netty's initializers use its internals.
    assertEquals(
        List.of(),
        loaded.stream()
            .filter(name -> name.matches("(io\\.netty\\.util\\.internal|org\\.slf4j)\\..*"))
            .toList());
  }
}
