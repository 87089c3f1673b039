package io.castellan.server.kafka.handler.security;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.AlterUserScramCredentials;
import io.castellan.kafka.protocol.message.AlterUserScramCredentials.Request.ScramCredentialDeletion;
import io.castellan.kafka.protocol.message.AlterUserScramCredentials.Request.ScramCredentialUpsertion;
import io.castellan.kafka.protocol.message.AlterUserScramCredentials.Response.Result;
import io.castellan.server.auth.ScramCredential;
import io.castellan.server.auth.ScramHash;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.kafka.admin.InvalidAdminRequestException;
import io.castellan.server.kafka.admin.KafkaAdminApiError;
import io.castellan.server.kafka.handler.AdminWriteLimiter;
import io.castellan.server.kafka.handler.OrderedAsyncResultCollector;
import io.castellan.server.kafka.handler.config.EntityConfigUpdater;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.quota.QuotaEntity;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.runtime.LegacyScramCredentials;
import io.castellan.server.kafka.store.ConfigStore;
import io.castellan.server.kafkaclient.admin.ScramTransfer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Handles AlterUserScramCredentials: sets and deletes SCRAM credentials, whose passwords arrive
 * already salted (KIP-554). Only the controller handles it. Version 0.
 */
public final class AlterUserScramCredentialsHandler
    implements KafkaApiHandler<
        AlterUserScramCredentials.Request, AlterUserScramCredentials.Response> {
  private static final int MIN_ITERATIONS = 4096;
  private static final int MAX_ITERATIONS = 16_384;

  private final MetadataCache metadataCache;
  private final ConfigStore configStore;

  public AlterUserScramCredentialsHandler(MetadataCache metadataCache, ConfigStore configStore) {
    this.metadataCache = metadataCache;
    this.configStore = configStore;
  }

  @Override
  public void handle(
      RequestContext context,
      AlterUserScramCredentials.Request request,
      KafkaRequestResponder<AlterUserScramCredentials.Response> responder) {
    Map<String, AlterUserScramCredentials.Request> byUser = byUser(request);
    List<String> users = new ArrayList<>(byUser.keySet());
    KafkaAdminApiError limitError = AdminWriteLimiter.checkResources(users.size());
    OrderedAsyncResultCollector<Result> outcomes =
        new OrderedAsyncResultCollector<>(
            users.size(), all -> responder.send(new AlterUserScramCredentials.Response(0, all)));
    for (int i = 0; i < users.size(); i++) {
      int slot = i;
      String user = users.get(i);
      Consumer<KafkaAdminApiError> done = error -> outcomes.set(slot, result(user, error));
      if (!metadataCache.isController()) {
        done.accept(new KafkaAdminApiError(ErrorCode.NOT_CONTROLLER, null));
      } else if (!context.authorizeCluster(KafkaAclOperation.ALTER)) {
        done.accept(new KafkaAdminApiError(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, null));
      } else if (limitError != null) {
        done.accept(limitError);
      } else {
        try {
          alter(user, changes(user, Objects.requireNonNull(byUser.get(user))), done);
        } catch (InvalidAdminRequestException e) {
          done.accept(e.error());
        }
      }
    }
  }

  private static Result result(String user, KafkaAdminApiError error) {
    return new Result(
        user,
        error.code().code(),
        error.code() == ErrorCode.UNSUPPORTED_VERSION
            ? "The current metadata.version does not support SCRAM"
            : error.message());
  }

  /** Splits an AlterUserScramCredentials request into one request per user name. */
  private static Map<String, AlterUserScramCredentials.Request> byUser(
      AlterUserScramCredentials.Request request) {
    Map<String, AlterUserScramCredentials.Request> parts = new TreeMap<>();
    Function<String, AlterUserScramCredentials.Request> empty =
        user -> new AlterUserScramCredentials.Request(new ArrayList<>(), new ArrayList<>());
    request
        .deletions()
        .forEach(entry -> parts.computeIfAbsent(entry.name(), empty).deletions().add(entry));
    request
        .upsertions()
        .forEach(entry -> parts.computeIfAbsent(entry.name(), empty).upsertions().add(entry));
    return parts;
  }

  /** Returns the new credentials by mechanism; a null value deletes the credential. */
  private static Map<String, @Nullable String> changes(
      String user, AlterUserScramCredentials.Request request) throws InvalidAdminRequestException {
    if (user.isEmpty()) {
      throw new InvalidAdminRequestException(
          ErrorCode.UNACCEPTABLE_CREDENTIAL, "Username must not be empty");
    }
    Map<String, @Nullable String> changes = new TreeMap<>();
    Set<ScramHash> seen = new HashSet<>();
    for (ScramCredentialDeletion deletion : request.deletions()) {
      changes.put(hash(deletion.mechanism(), seen).mechanism(), null);
    }
    for (ScramCredentialUpsertion upsertion : request.upsertions()) {
      boolean isStored = upsertion.mechanism() > ScramTransfer.STORED;
      ScramHash hash =
          hash((byte) (upsertion.mechanism() - (isStored ? ScramTransfer.STORED : 0)), seen);
      if (upsertion.iterations() < MIN_ITERATIONS || upsertion.iterations() > MAX_ITERATIONS) {
        throw new InvalidAdminRequestException(
            ErrorCode.UNACCEPTABLE_CREDENTIAL,
            upsertion.iterations() < MIN_ITERATIONS ? "Too few iterations" : "Too many iterations");
      }
      if (upsertion.saltedPassword().size() == 0) {
        throw new InvalidAdminRequestException(
            ErrorCode.UNACCEPTABLE_CREDENTIAL, "The salted password must not be empty");
      }
      ScramCredential credential =
          isStored
              ? ScramTransfer.parse(hash, upsertion)
              : hash.credential(
                  upsertion.salt().toByteArray(),
                  upsertion.saltedPassword().toByteArray(),
                  upsertion.iterations());
      if (credential == null) {
        throw new InvalidAdminRequestException(
            ErrorCode.UNACCEPTABLE_CREDENTIAL, "The stored keys have the wrong length");
      }
      changes.put(hash.mechanism(), credential.text());
    }
    return changes;
  }

  private static ScramHash hash(byte code, Set<ScramHash> seen)
      throws InvalidAdminRequestException {
    ScramHash hash = ScramHash.forCode(code);
    if (hash == null) {
      throw new InvalidAdminRequestException(
          ErrorCode.UNSUPPORTED_SASL_MECHANISM, "Unknown SCRAM mechanism");
    }
    if (!seen.add(hash)) {
      throw new InvalidAdminRequestException(
          ErrorCode.DUPLICATE_RESOURCE,
          "A user credential cannot be altered twice in the same request");
    }
    return hash;
  }

  /**
   * Stores a user's credential changes. Responds only after this broker has applied them, so that
   * the new password works immediately.
   */
  private void alter(
      String user, Map<String, @Nullable String> changes, Consumer<KafkaAdminApiError> done) {
    if (user.equals(LegacyScramCredentials.USER)) {
      alterLegacyUser(changes, done);
    } else {
      updater(user).apply(settings -> applyChanges(settings, changes, Set.of()), false, done);
    }
  }

  /** Stores the changes, then removes the {@link LegacyScramCredentials} that they supersede. */
  private void alterLegacyUser(
      Map<String, @Nullable String> changes, Consumer<KafkaAdminApiError> done) {
    Set<String> legacyKeys =
        metadataCache.image().userConfigs().getOrDefault(QuotaEntity.DEFAULT, Map.of()).keySet();
    EntityConfigUpdater.Change removeSuperseded =
        settings -> {
          settings.keySet().removeAll(changes.keySet());
          return settings;
        };
    updater(LegacyScramCredentials.USER)
        .apply(
            settings -> applyChanges(settings, changes, legacyKeys),
            false,
            error -> {
              if (error.code() == ErrorCode.NONE) {
                updater(QuotaEntity.DEFAULT).apply(removeSuperseded, false, done);
              } else {
                done.accept(error);
              }
            });
  }

  private EntityConfigUpdater updater(String user) {
    return new EntityConfigUpdater(metadataCache, configStore, ConfigEntity.user(user));
  }

  private static Map<String, String> applyChanges(
      Map<String, String> settings, Map<String, @Nullable String> changes, Set<String> legacyKeys)
      throws InvalidAdminRequestException {
    for (Map.Entry<String, @Nullable String> change : changes.entrySet()) {
      String value = change.getValue();
      if (value != null) {
        settings.put(change.getKey(), value);
      } else if (settings.remove(change.getKey()) == null
          && !legacyKeys.contains(change.getKey())) {
        throw new InvalidAdminRequestException(
            ErrorCode.RESOURCE_NOT_FOUND,
            "Attempt to delete a user credential that does not exist");
      }
    }
    return settings;
  }
}
