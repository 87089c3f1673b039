package io.castellan.server.objectstore.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.server.lane.Clock;
import io.castellan.server.objectstore.StoreConfig;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;

/**
 * Aiven's {@code aws.credentials.file}, which is read again so that keys can be rotated.
 * Thread-safe.
 */
final class KeysFile implements AwsCredentialsProvider {
  private static final Logger log = LoggerFactory.getLogger(S3Store.LOGGERS + "KeysFile");
  private static final int MAX_BYTES = 1 << 20;
  private static final long REFRESH_MS = 10_000;

  private final Path file;
  private final Clock clock;
  private AwsCredentials keys;
  private long readAtMs;

  KeysFile(Path file, Clock clock) throws IOException {
    this.file = file;
    this.clock = clock;
    keys = read(file);
    readAtMs = clock.monotonicMs();
  }

  @Override
  public synchronized AwsCredentials resolveCredentials() {
    if (clock.monotonicMs() - readAtMs >= REFRESH_MS) {
      readAtMs = clock.monotonicMs();
      try {
        keys = read(file);
      } catch (IOException e) {
        log.warn(
            "Cannot refresh the S3 credentials, continuing with the old ones: {}", e.getMessage());
      }
    }
    return keys;
  }

  private static AwsCredentials read(Path file) throws IOException {
    Properties values = new Properties();
    try (InputStream in = Files.newInputStream(file)) {
      values.load(new StringReader(new String(in.readNBytes(MAX_BYTES), UTF_8)));
    } catch (IOException | IllegalArgumentException e) {
      throw new IOException("cannot read " + file + " (" + e.getClass().getSimpleName() + ")", e);
    }
    UnaryOperator<String> value =
        key -> values.getProperty(StoreConfig.fullName(key), values.getProperty(key, "")).strip();
    String id = value.apply(S3Credentials.ACCESS_KEY);
    String secret = value.apply(S3Credentials.SECRET_KEY);
    if (id.isEmpty() || secret.isEmpty()) {
      throw new IOException("the access key or the secret key is missing");
    }
    return S3Credentials.keys(id, secret, value.apply(S3Credentials.TOKEN));
  }
}
