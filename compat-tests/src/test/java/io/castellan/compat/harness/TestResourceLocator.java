package io.castellan.compat.harness;

import java.net.URISyntaxException;
import java.net.URL;
import java.nio.file.Path;

/** Locates the harness's resources as files, so that their paths can be passed to other JVMs. */
final class TestResourceLocator {
  private TestResourceLocator() {}

  /**
   * Returns the path of a resource. compat-tests always runs from a class directory, never from a
   * jar.
   *
   * @param name the resource name, relative to this package
   * @throws IllegalStateException if the resource does not exist as a file
   */
  static Path file(String name) {
    URL url = TestResourceLocator.class.getResource(name);
    if (url == null || !"file".equals(url.getProtocol())) {
      throw new IllegalStateException(
          "Resource not found: "
              + name
              + " (expected: a file next to "
              + TestResourceLocator.class
              + ")");
    }
    return path(url);
  }

  /** Returns the directory that contains this module's classes. */
  static Path classes() {
    return path(TestResourceLocator.class.getProtectionDomain().getCodeSource().getLocation());
  }

  private static Path path(URL url) {
    try {
      return Path.of(url.toURI());
    } catch (URISyntaxException e) {
      throw new IllegalStateException("Not a file URL: " + url, e);
    }
  }
}
