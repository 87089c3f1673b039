package io.castellan.server.console.web;

import io.castellan.server.failure.OperationException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.Properties;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/** Serves the console's scripts, style sheets and images from the class path. */
final class StaticAssets {
  static final String PREFIX = "/static/";

  private static final String OWN_FILES = "/io/castellan/server/console/static/";

  /** Maps the name of each third-party script or style sheet to the WebJar that contains it. */
  private static final Map<String, String> WEB_JARS =
      Map.of("htmx.min.js", "htmx.org", "uPlot.iife.min.js", "uplot", "uPlot.min.css", "uplot");

  private static final Map<String, String> CONTENT_TYPES =
      Map.of(
          "js",
          "text/javascript; charset=utf-8",
          "css",
          "text/css; charset=utf-8",
          "svg",
          "image/svg+xml");

  private StaticAssets() {}

  static WebResponse serve(WebRequest request) {
    String name = request.rawPath().substring(PREFIX.length());
    String contentType = CONTENT_TYPES.get(name.substring(name.lastIndexOf('.') + 1));
    byte[] content =
        contentType != null && name.matches("[\\w.-]+") ? read(resourceName(name)) : null;
    if (contentType == null || content == null) {
      throw OperationException.notFound("There is no such file.");
    }
    CRC32 checksum = new CRC32();
    checksum.update(content);
    String etag = "\"" + Long.toHexString(checksum.getValue()) + "\"";
    boolean cached = etag.equals(request.http().header("If-None-Match"));
    return new WebResponse(cached ? 304 : 200, contentType, cached ? new byte[0] : content)
        .header("ETag", etag)
        .header("Cache-Control", "no-cache");
  }

  private static String resourceName(String name) {
    String webJar = WEB_JARS.get(name);
    return webJar == null
        ? OWN_FILES + name
        : "/META-INF/resources/webjars/" + webJar + "/" + version(webJar) + "/dist/" + name;
  }

  private static String version(String webJar) {
    String pom = "/META-INF/maven/org.webjars.npm/" + webJar + "/pom.properties";
    try (InputStream in = StaticAssets.class.getResourceAsStream(pom)) {
      if (in == null) {
        throw new IllegalStateException("A WebJar is missing from the class path: " + webJar);
      }
      Properties properties = new Properties();
      properties.load(in);
      return properties.getProperty("version");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static byte @Nullable [] read(String resource) {
    try (InputStream in = StaticAssets.class.getResourceAsStream(resource)) {
      return in == null ? null : in.readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
