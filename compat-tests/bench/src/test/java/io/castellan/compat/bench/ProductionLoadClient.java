package io.castellan.compat.bench;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.SelfSignedKeyStore;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;

/**
 * Generates the load of {@link ProductionLoadBenchmark}, with Apache Kafka 3.9.2's performance
 * tools in one JVM that stays warm between runs.
 */
final class ProductionLoadClient implements AutoCloseable {
  private static final int BATCH_BYTES = 64 * 1024;

  /** The JDK's first choice. It is fixed so that all brokers do the same work. */
  private static final String CIPHER_SUITE = "TLS_AES_256_GCM_SHA384";

  private static final short API_VERSIONS = 18;
  private static final int READ_TIMEOUT_MS = 60_000;

  private final ApacheCliToolRunner tools =
      ApacheCliToolRunner.forLoad(ApacheRelease.KAFKA_3_9_2).withSharedClassLoader();
  private final Path payloadFile;
  private final Path trustStore;
  private final Path plaintextConfig;
  private final Path tlsConfig;

  /** Writes the records and the client configs to files in {@code directory}. */
  ProductionLoadClient(Path directory, List<String> records, SelfSignedKeyStore brokerKey) {
    payloadFile = ApacheServerLauncher.write(directory.resolve("records.jsonl"), records);
    trustStore = SelfSignedKeyStore.writeTrustStore(directory.resolve("trust.p12"), brokerKey);
    plaintextConfig =
        ApacheServerLauncher.write(directory.resolve("plaintext.properties"), List.of());
    tlsConfig =
        ApacheServerLauncher.write(
            directory.resolve("tls.properties"),
            List.of(
                "security.protocol=SSL",
                "ssl.cipher.suites=" + CIPHER_SUITE,
                "ssl.truststore.type=PKCS12",
                "ssl.truststore.location=" + trustStore,
                "ssl.truststore.password=" + SelfSignedKeyStore.PASSWORD));
  }

  /** Creates a topic with one partition, through the plaintext listener. */
  void createTopic(BrokerUnderTest.Running broker, String topic) {
    BenchmarkMain.requireSuccess(
        tools.run(
            ApacheCliTool.TOPICS,
            "--bootstrap-server",
            broker.target().servers().bootstrap(),
            "--create",
            "--topic",
            topic,
            "--partitions",
            "1"));
  }

  /** Runs producer-perf-test and checks that all records were acknowledged. */
  void produce(
      BrokerUnderTest.Running broker, ProductionBenchmarkWorkload load, String topic, int records) {
    CliToolResult run =
        tools.run(
            ApacheCliTool.PRODUCER_PERF,
            "--topic",
            topic,
            "--num-records",
            Integer.toString(records),
            "--payload-file",
            payloadFile.toString(),
            "--throughput",
            "-1",
            "--producer.config",
            config(load),
            "--producer-props",
            "bootstrap.servers=" + broker.bootstrap(),
            "acks=all",
            "batch.size=" + BATCH_BYTES,
            // Without lingering, a faster broker would get smaller batches and so more requests.
            "linger.ms=100",
            "compression.type=" + load.compressionType());
    // The tool exits with 0 even if sends fail, and only prints their exceptions.
    if (!BenchmarkMain.requireSuccess(run).out().contains(records + " records sent")
        || run.err().contains("Exception")) {
      throw new IllegalStateException("Not all of " + records + " records were produced: " + run);
    }
  }

  /** Runs consumer-perf-test from the start of the topic and checks that it read all records. */
  void consume(
      BrokerUnderTest.Running broker, ProductionBenchmarkWorkload load, String topic, int records) {
    CliToolResult run =
        tools.run(
            ApacheCliTool.CONSUMER_PERF,
            "--bootstrap-server",
            broker.bootstrap(),
            "--topic",
            topic,
            "--group",
            topic,
            "--messages",
            Integer.toString(records),
            "--consumer.config",
            config(load),
            "--timeout",
            "60000");
    if (!BenchmarkMain.requireSuccess(run).out().contains(", " + records + ", ")) {
      throw new IllegalStateException("Not all of " + records + " records were consumed: " + run);
    }
  }

  private String config(ProductionBenchmarkWorkload load) {
    return (load.usesTls() ? tlsConfig : plaintextConfig).toString();
  }

  /**
   * Opens TLS connections one after another. Each sends one ApiVersions request, whose response
   * shows that the broker has completed the handshake.
   */
  void connect(BrokerUnderTest.Running broker, int connections) {
    byte[] request =
        ByteBuffer.allocate(14)
            .putInt(10)
            .putShort(API_VERSIONS)
            .putShort((short) 0)
            .putInt(1)
            .putShort((short) 0)
            .array();
    try {
      TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
      trust.init(
          KeyStore.getInstance(trustStore.toFile(), SelfSignedKeyStore.PASSWORD.toCharArray()));
      for (int i = 0; i < connections; i++) {
        // A new context has no session to resume.
        SSLContext context = SSLContext.getInstance("TLSv1.3");
        context.init(null, trust.getTrustManagers(), null);
        try (SSLSocket socket =
            (SSLSocket) context.getSocketFactory().createSocket("127.0.0.1", broker.clientPort())) {
          socket.setEnabledCipherSuites(new String[] {CIPHER_SUITE});
          socket.setTcpNoDelay(true);
          socket.setSoTimeout(READ_TIMEOUT_MS);
          socket.getOutputStream().write(request);
          DataInputStream in = new DataInputStream(socket.getInputStream());
          in.skipNBytes(in.readInt());
        }
      }
    } catch (IOException | GeneralSecurityException e) {
      throw new IllegalStateException("TLS connection to " + broker.bootstrap() + " failed", e);
    }
  }

  @Override
  public void close() {
    tools.close();
  }
}
