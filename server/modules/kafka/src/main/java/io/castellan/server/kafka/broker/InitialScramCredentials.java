package io.castellan.server.kafka.broker;

import static io.castellan.server.kafka.common.FutureAwaiter.await;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.AlterUserScramCredentials;
import io.castellan.server.auth.ScramCredential;
import io.castellan.server.auth.ScramHash;
import io.castellan.server.config.InitialScramUsers;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.kafka.store.ConfigStore;
import io.castellan.server.kafka.store.ConfigStore.VersionedConfig;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the SCRAM credentials of the users in {@code castellan.initial.scram.users}. This happens
 * before the broker joins the cluster, because brokers may use them to authenticate to each other.
 * Runs on the thread that starts the broker.
 */
final class InitialScramCredentials {
  private static final Logger log = LoggerFactory.getLogger(InitialScramCredentials.class);
  private static final int ITERATIONS = 4096;
  private static final int SALT_BYTES = 24;

  private InitialScramCredentials() {}

  /**
   * Writes each user's SCRAM credentials, unless the stored credentials already match the user's
   * password.
   */
  static void store(String users, ConfigStore admin) throws Exception {
    for (Map.Entry<String, String> user : InitialScramUsers.parse(users).entrySet()) {
      boolean stored;
      do {
        stored = tryStore(user.getKey(), user.getValue(), admin);
      } while (!stored);
    }
  }

  /**
   * Tries to store a user's SCRAM credentials. Returns false if another broker changed the user's
   * config at the same time.
   */
  private static boolean tryStore(String user, String password, ConfigStore admin)
      throws Exception {
    ConfigEntity entity = ConfigEntity.user(user);
    CompletableFuture<VersionedConfig> read = new CompletableFuture<>();
    admin.read(entity, (error, config) -> complete(read, config, user, error));
    VersionedConfig current = await(read);
    List<AlterUserScramCredentials.Request.ScramCredentialUpsertion> updated = new ArrayList<>();
    for (ScramHash hash : ScramHash.values()) {
      if (!matches(current.config().get(hash.mechanism()), hash, password)) {
        byte[] salt = new byte[SALT_BYTES];
        new SecureRandom().nextBytes(salt);
        updated.add(
            new AlterUserScramCredentials.Request.ScramCredentialUpsertion(
                user,
                hash.code(),
                ITERATIONS,
                Bytes.wrap(salt),
                Bytes.wrap(hash.saltedPassword(password, salt, ITERATIONS))));
      }
    }
    if (updated.isEmpty()) {
      return true;
    }
    CompletableFuture<Boolean> written = new CompletableFuture<>();
    admin.setPasswords(
        entity,
        current,
        updated,
        () -> written.complete(false),
        error -> complete(written, true, user, error));
    boolean stored = await(written);
    if (stored) {
      log.info(
          "Created the SCRAM credentials of a user in castellan.initial.scram.users user={}", user);
    }
    return stored;
  }

  private static <T> void complete(
      CompletableFuture<T> result, T value, String user, ErrorCode error) {
    if (error == ErrorCode.NONE) {
      result.complete(value);
    } else {
      result.completeExceptionally(
          new IOException(
              "Cannot store the SCRAM credentials of user %s (%s). Check that the broker may write to /config/users in ZooKeeper, or has Alter on the cluster in KRaft mode"
                  .formatted(user, error)));
    }
  }

  private static boolean matches(@Nullable String stored, ScramHash hash, String password) {
    if (stored == null) {
      return false;
    }
    try {
      ScramCredential parsed = ScramCredential.parse(stored);
      return parsed.text().equals(credential(hash, password, parsed.salt(), parsed.iterations()));
    } catch (IllegalArgumentException malformed) {
      return false;
    }
  }

  private static String credential(ScramHash hash, String password, byte[] salt, int iterations) {
    return hash.credential(salt, hash.saltedPassword(password, salt, iterations), iterations)
        .text();
  }
}
