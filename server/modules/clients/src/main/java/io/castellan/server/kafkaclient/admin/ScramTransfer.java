package io.castellan.server.kafkaclient.admin;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.message.AlterUserScramCredentials.Request.ScramCredentialUpsertion;
import io.castellan.server.auth.ScramCredential;
import io.castellan.server.auth.ScramHash;
import io.castellan.server.kafkaclient.KafkaCall;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes SCRAM credentials as they are stored. This is Castellan's extension for backups:
 * Kafka's protocol returns no credential, and takes only a salted password, which no server keeps.
 *
 * <p>A client first asks a broker for {@link #VERSION_KEY}. To a super user, that broker then
 * describes {@link #EXPORT_KEY} as one entry {@code MECHANISM/USER} for each credential. An import
 * is an AlterUserScramCredentials request whose mechanism is raised by {@link #STORED}, and which
 * has the StoredKey and the ServerKey for a salted password. A controller without the extension
 * refuses that mechanism.
 */
public final class ScramTransfer {
  /** Like the next, a read-only broker key that is described only to a request for it alone. */
  public static final String VERSION_KEY = "castellan.scram.transfer.version";

  public static final String EXPORT_KEY = "castellan.scram.credentials";
  public static final String VERSION = "1";
  public static final int STORED = 100;

  private ScramTransfer() {}

  public static KafkaCall<?, Boolean> isSupported(int broker) {
    return ConfigCalls.describe(ConfigTarget.broker(broker), List.of(VERSION_KEY))
        .map(config -> config.value(VERSION_KEY).isPresent());
  }

  /** Returns each credential's text by its {@link #entryName}. */
  public static KafkaCall<?, AdminResult<Map<String, String>>> export(int broker) {
    return ConfigCalls.describe(ConfigTarget.broker(broker), List.of(EXPORT_KEY))
        .map(config -> {
          Map<String, String> texts = new HashMap<>();
          config
              .entries()
              .forEach(entry -> texts.compute(entry.name(), (name, old) -> entry.value()));
          return new AdminResult<>(texts, config.error());
        });
  }

  public static String entryName(String mechanism, String user) {
    return mechanism + "/" + user;
  }

  public static KafkaCall<?, AdminError> store(
      String user, ScramHash hash, ScramCredential credential) {
    byte[] keys =
        ByteBufUtil.getBytes(
            Unpooled.wrappedBuffer(credential.storedKey(), credential.serverKey()));
    return ScramCalls.set(
        new ScramCredentialUpsertion(
            user,
            (byte) (STORED + hash.code()),
            credential.iterations(),
            Bytes.wrap(credential.salt()),
            Bytes.wrap(keys)));
  }

  /** Returns the credential of an import, or null if its keys have the wrong length. */
  public static @Nullable ScramCredential parse(
      ScramHash hash, ScramCredentialUpsertion upsertion) {
    byte[] keys = upsertion.saltedPassword().toByteArray();
    int length = hash.hash(new byte[0]).length;
    return keys.length != 2 * length
        ? null
        : new ScramCredential(
            upsertion.salt().toByteArray(),
            Arrays.copyOf(keys, length),
            Arrays.copyOfRange(keys, length, keys.length),
            upsertion.iterations());
  }
}
