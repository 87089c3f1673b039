package io.castellan.compat.harness;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import io.castellan.testing.ThirdParty;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An S3 server on 127.0.0.1 with one bucket: SeaweedFS, whose {@code weed} must be on the PATH. It
 * checks the signature of a signed request. This class sends unsigned ones, so that what it reports
 * does not depend on the client under test.
 */
public final class SeaweedServer implements AutoCloseable {
  public static final String BUCKET = "castellan";
  public static final String ACCESS_KEY = "castellan-test";
  public static final String SECRET_KEY = "castellan-test-secret";

  private static final String IDENTITIES =
      """
      {"identities": [
        {"name": "broker", "credentials": [{"accessKey": "%s", "secretKey": "%s"}], "actions": ["Admin"]},
        {"name": "anonymous", "actions": ["Admin", "Read", "Write", "List"]}]}
      """;

  private final Map<String, Integer> ports = new TreeMap<>();
  private final int port = allocate("s3");
  private final TestServer process;

  private SeaweedServer(Path directory) throws IOException {
    Path data = Files.createDirectories(directory.resolve("data"));
    Path identities =
        Files.writeString(
            directory.resolve("s3.json"), IDENTITIES.formatted(ACCESS_KEY, SECRET_KEY));
    List<String> command =
        new ArrayList<>(
            List.of(
                "weed",
                "server",
                "-dir=" + data,
                "-ip=127.0.0.1",
                "-ip.bind=127.0.0.1",
                "-master.telemetry=false",
                "-master.volumeSizeLimitMB=1024",
                "-volume.max=64",
                "-filer",
                "-s3",
                "-s3.config=" + identities,
                "-s3.port=" + port,
                "-s3.port.grpc=" + allocate("s3-grpc"),
                "-s3.port.iceberg=0"));
    for (String part : List.of("master", "volume", "filer")) {
      command.add("-" + part + ".port=" + allocate(part));
      command.add("-" + part + ".port.grpc=" + allocate(part + "-grpc"));
    }
    process =
        TestServer.start(
            "seaweedfs", command, directory, Map.of(), this::acceptsWrites, Duration.ofSeconds(90));
  }

  /** Starts the server, or skips the test if SeaweedFS is not installed. */
  public static SeaweedServer start(Path directory) {
    ThirdParty.require(isInstalled(), "SeaweedFS is not installed (conda-forge: seaweedfs)");
    try {
      return new SeaweedServer(directory.toAbsolutePath());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public static boolean isInstalled() {
    return Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator))
        .anyMatch(directory -> Files.isExecutable(Path.of(directory, "weed")));
  }

  private int allocate(String name) {
    return ports.computeIfAbsent(name, _ -> FreePorts.free());
  }

  /** The S3 port opens before a volume server has registered. */
  private boolean acceptsWrites() {
    if (!tags("Name", text("/")).contains(BUCKET)) {
      send("PUT", "/" + BUCKET, new byte[0]);
    }
    put("probe", new byte[64 * 1024]);
    delete("probe");
    return true;
  }

  public int port() {
    return port;
  }

  public TestServer process() {
    return process;
  }

  /** Returns the keys of server.properties that select this server as the store. */
  public Map<String, String> brokerConfig() {
    return brokerConfig(port);
  }

  /**
   * Returns those keys for a server that is reached on a port such as an {@link S3FaultProxy}'s.
   */
  public static Map<String, String> brokerConfig(int port) {
    Map<String, String> config = new TreeMap<>();
    Map.of(
            "backend.class",
            "io.aiven.kafka.tieredstorage.storage.s3.S3Storage",
            "s3.endpoint.url",
            "http://127.0.0.1:" + port,
            "s3.bucket.name",
            BUCKET,
            "s3.region",
            "us-east-1",
            "s3.path.style.access.enabled",
            "true",
            "aws.access.key.id",
            ACCESS_KEY,
            "aws.secret.access.key",
            SECRET_KEY)
        .forEach((key, value) -> config.put("rsm.config.storage." + key, value));
    return config;
  }

  /** Returns the size of each object, by key. */
  public SortedMap<String, Long> objects() {
    SortedMap<String, Long> sizes = new TreeMap<>();
    String query = "/" + BUCKET + "?list-type=2";
    for (String page = text(query); ; ) {
      for (String entry : tags("Contents", page)) {
        sizes.put(tags("Key", entry).get(0), Long.valueOf(tags("Size", entry).get(0)));
      }
      if (!tags("IsTruncated", page).contains("true")) {
        return sizes;
      }
      String token = tags("NextContinuationToken", page).get(0);
      page = text(query + "&continuation-token=" + encode(token));
    }
  }

  /**
   * Returns the keys of the first 1,000 multipart uploads that are neither complete nor aborted.
   */
  public List<String> unfinishedUploads() {
    return tags("Key", text("/" + BUCKET + "?uploads"));
  }

  public byte[] get(String key) {
    return send("GET", path(key), null);
  }

  public void put(String key, byte[] content) {
    send("PUT", path(key), content);
  }

  public void delete(String key) {
    send("DELETE", path(key), null);
  }

  private static String path(String key) {
    return "/" + BUCKET + "/" + encode(key).replace("%2F", "/");
  }

  private static String encode(String text) {
    return URLEncoder.encode(text, UTF_8).replace("+", "%20");
  }

  private static List<String> tags(String name, String xml) {
    return Pattern.compile("<" + name + ">(.*?)</" + name + ">", Pattern.DOTALL)
        .matcher(xml)
        .results()
        .map(match -> match.group(1))
        .toList();
  }

  private String text(String target) {
    return new String(send("GET", target, null), UTF_8);
  }

  private byte[] send(String method, String target, byte @Nullable [] body) {
    try {
      HttpURLConnection connection =
          (HttpURLConnection)
              URI.create("http://127.0.0.1:" + port + target)
                  .toURL()
                  .openConnection(Proxy.NO_PROXY);
      connection.setRequestMethod(method);
      connection.setReadTimeout((int) Await.scaledTimeout(30).toMillis());
      if (body != null) {
        connection.setDoOutput(true);
        try (OutputStream out = connection.getOutputStream()) {
          out.write(body);
        }
      }
      try (InputStream in = connection.getInputStream()) {
        return in.readAllBytes();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Kills the server, whose orderly shutdown takes many seconds. */
  @Override
  public void close() {
    process.kill();
    // It also listens on Unix sockets in /tmp, which only an orderly shutdown removes.
    ports.forEach(
        (name, number) -> new File("/tmp/seaweedfs-" + name + "-" + number + ".sock").delete());
  }
}
