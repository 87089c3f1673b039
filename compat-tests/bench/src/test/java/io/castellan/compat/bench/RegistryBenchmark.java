package io.castellan.compat.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Measures the schema registry in a heap of 256 MiB, with few schemas and with many. Each is an
 * Avro record of about 1 KB, and each subject has five versions.
 */
final class RegistryBenchmark {
  private static final int FEW = 500;
  private static final int MANY = 50_000;
  private static final int VERSIONS = 5;
  private static final int FIELDS = 16;
  private static final int LOOKUPS = 10_000;
  private static final Pattern LOAD_LINE =
      Pattern.compile("Loaded the schema registry .* versions=(\\d+) .* ms=(\\d+)");

  private final int zooKeeperPort = FreePorts.free();
  private final int kafkaPort = FreePorts.free();
  private final int port = FreePorts.free();
  private final BenchmarkRun run;
  private final Path directory;

  private RegistryBenchmark(BenchmarkRun run, Path directory) {
    this.run = run;
    this.directory = directory;
  }

  static void measure(BenchmarkRun run) {
    for (int count : List.of(FEW, MANY)) {
      try (TempServerDirectories workspace = new TempServerDirectories("bench-registry")) {
        RegistryBenchmark benchmark = new RegistryBenchmark(run, workspace.directory("node"));
        benchmark.fill(count);
        benchmark.measure(count);
      } catch (IOException | ExecutionException | InterruptedException e) {
        throw new IllegalStateException(e);
      }
    }
  }

  private TestServer start(String... lines) {
    return CastellanLauncher.combined(
        directory, zooKeeperPort, kafkaPort, List.of(lines), List.of("-Xmx256m"));
  }

  /** Writes the topic as another registry would have left it. */
  @SuppressWarnings("try")
  private void fill(int count) throws ExecutionException, InterruptedException {
    Map<String, Object> client = Map.of("bootstrap.servers", "127.0.0.1:" + kafkaPort);
    try (TestServer server = start();
        Admin admin = Admin.create(client);
        var producer =
            new KafkaProducer<>(client, new StringSerializer(), new StringSerializer())) {
      admin
          .createTopics(
              List.of(
                  new NewTopic("_schemas", 1, (short) 1)
                      .configs(Map.of("cleanup.policy", "compact"))))
          .all()
          .get();
      for (int i = 0; i < count; i++) {
        String place = "\"subject\":\"%s\",\"version\":%d".formatted(subject(i), i % VERSIONS + 1);
        String key = "{\"keytype\":\"SCHEMA\"," + place + ",\"magic\":1}";
        String value = "{%s,\"id\":%d,%s,\"deleted\":false}".formatted(place, i + 1, schema(i));
        var _ = producer.send(new ProducerRecord<>("_schemas", key, value));
      }
    }
  }

  private void measure(int count) throws IOException {
    try (TestServer server = start("castellan.schema.registry.listener=127.0.0.1:" + port)) {
      Await.until(
          "the registry to load",
          Duration.ofSeconds(60),
          () -> LOAD_LINE.matcher(server.output()).find());
      Matcher loaded = LOAD_LINE.matcher(server.output());
      if (!loaded.find() || Integer.parseInt(loaded.group(1)) != count) {
        throw new IllegalStateException("The registry has not loaded " + count + " schemas");
      }
      report("Load " + count + " schemas, s", Long.parseLong(loaded.group(2)) / 1e3);
      report(
          "Live heap with " + count + " schemas, MiB",
          LiveHeapMeter.bytes(server) / (double) (1 << 20));
      lookUp(count, false); // Warms both sides.
      lookUp(count, true);
      report("Look up an id among " + count + ", median µs", lookUp(count, false));
      report("Look up a schema among " + count + ", median µs", lookUp(count, true));
    }
  }

  private double lookUp(int count, boolean bySchema) throws IOException {
    Random random = new Random(1);
    long[] nanos = new long[LOOKUPS];
    for (int n = 0; n < LOOKUPS; n++) {
      int i = random.nextInt(count);
      String path = bySchema ? "/subjects/" + subject(i) : "/schemas/ids/" + (i + 1);
      byte[] body = bySchema ? ("{" + schema(i) + "}").getBytes(UTF_8) : new byte[0];
      long start = System.nanoTime();
      var request =
          (HttpURLConnection)
              URI.create("http://127.0.0.1:" + port + path).toURL().openConnection(Proxy.NO_PROXY);
      if (bySchema) {
        request.setDoOutput(true);
        request.getOutputStream().write(body);
      }
      try (InputStream response = request.getInputStream()) { // Throws unless the status is 200.
        response.readAllBytes();
      }
      nanos[n] = System.nanoTime() - start;
    }
    Arrays.sort(nanos);
    return nanos[LOOKUPS / 2] / 1e3;
  }

  private static String subject(int index) {
    return "topic-" + index / VERSIONS + "-value";
  }

  /** Returns the field {@code schema} of a request or a record. */
  private static String schema(int index) {
    String fields =
        IntStream.range(0, FIELDS + index % VERSIONS)
            .mapToObj(i -> "{'name':'field" + i + "','type':['null','string'],'default':null}")
            .collect(Collectors.joining(","));
    String schema =
        "{'type':'record','name':'Event%d','fields':[%s]}".formatted(index / VERSIONS, fields);
    return "\"schema\":\"" + schema.replace("'", "\\\"") + "\"";
  }

  private void report(String label, double value) {
    run.add(new BenchmarkResult(label, Double.NaN, value));
  }
}
