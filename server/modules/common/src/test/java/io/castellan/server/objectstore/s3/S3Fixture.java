package io.castellan.server.objectstore.s3;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.RetryBackoff;
import io.castellan.server.lane.ManualClock;
import io.castellan.server.objectstore.MissingObjectException;
import io.castellan.server.objectstore.StoreConfig;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.function.Executable;

/**
 * Stores whose every endpoint is a scripted server. The SDK is set up by system properties, which
 * override the environment and are restored at the end.
 */
final class S3Fixture implements AutoCloseable {
  final ScriptedServer s3 = new ScriptedServer();

  /** Plays STS, the container endpoint and instance metadata. */
  final ScriptedServer issuer = new ScriptedServer();

  final ManualClock clock = new ManualClock();
  private final Properties original = (Properties) System.getProperties().clone();

  /** The keys without {@code rsm.config.storage.}. */
  final Map<String, String> keys =
      new HashMap<>(
          Map.of(
              "s3.endpoint.url", s3.url(),
              "s3.bucket.name", "logs",
              "s3.region", "eu-west-1",
              "aws.access.key.id", "AKID",
              "aws.secret.access.key", "hunter2"));

  boolean needsRegion = true;
  S3Caller.Timing timing = new S3Caller.Timing(new RetryBackoff(1, 1), 60_000, 60_000);
  private final List<S3Store> stores = new ArrayList<>();

  S3Fixture() {
    System.setProperty("aws.disableEc2Metadata", "true");
    for (String endpoint :
        List.of("ec2MetadataServiceEndpoint", "containerServiceEndpoint", "endpointUrlSts")) {
      System.setProperty("aws." + endpoint, issuer.url());
    }
    System.setProperty("aws.configFile", "/dev/null");
    System.setProperty("aws.sharedCredentialsFile", "/dev/null");
    // A request for any other host ends here too.
    proxy("http", s3);
    proxy("https", s3);
  }

  static void proxy(String scheme, ScriptedServer server) {
    System.setProperty(scheme + ".proxyHost", "127.0.0.1");
    System.setProperty(scheme + ".proxyPort", Integer.toString(server.port()));
  }

  S3Config config() {
    Map<String, String> prefixed = new HashMap<>();
    keys.forEach((key, value) -> prefixed.put("storage." + key, value));
    return new S3Config(new StoreConfig(prefixed), needsRegion, clock);
  }

  S3Store open() {
    S3Store store = new S3Store(config(), timing);
    stores.add(store);
    return store;
  }

  /** Returns the message of a failure that is not a missing object, and must contain a text. */
  static String assertFails(String cause, Executable call) {
    IOException failure = assertThrows(IOException.class, call);
    String message = String.valueOf(failure.getMessage());
    assertFalse(failure instanceof MissingObjectException);
    assertTrue(message.contains(cause), message);
    assertFalse(message.contains("hunter2"), message);
    return message;
  }

  @Override
  public void close() throws IOException {
    stores.forEach(S3Store::close);
    System.getProperties()
        .keySet()
        .removeIf(key -> key.toString().matches("(aws|https?|software)\\..*"));
    System.getProperties().putAll(original);
    // A search for credentials may outlive a failed test.
    System.setProperty("aws.disableEc2Metadata", "true");
    s3.close();
    issuer.close();
  }
}
