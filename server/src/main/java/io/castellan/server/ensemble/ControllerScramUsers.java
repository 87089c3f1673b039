package io.castellan.server.ensemble;

import io.castellan.server.auth.ScramHash;
import io.castellan.server.config.InitialScramUsers;
import io.castellan.server.config.Settings;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.kafka.zk.data.ClusterIdZnode;
import io.castellan.server.kafka.zk.data.EntityConfigZnode;
import io.castellan.server.zk.tree.ImmutableDataTree;
import io.castellan.server.zk.tree.Znode;
import java.security.SecureRandom;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The SCRAM credentials that a controller listener accepts. They come from the controller's local
 * copy of the metadata, because voters must authenticate before there is a quorum. Until that copy
 * contains a cluster id, the credentials from {@code kafka-storage.sh format --add-scram} and
 * {@code castellan.initial.scram.users} are used. Thread-safe.
 */
public final class ControllerScramUsers {
  private static final int ITERATIONS = 4096;
  private static final int SALT_BYTES = 24;

  private final Map<String, Map<String, String>> initial;
  private volatile @Nullable Supplier<ImmutableDataTree> tree;

  ControllerScramUsers(KraftConfig config) {
    this.initial = initialCredentials(config);
  }

  /** Returns the credentials of a new cluster, by user and mechanism. */
  static Map<String, Map<String, String>> initialCredentials(KraftConfig config) {
    Map<String, Map<String, String>> users =
        EnsembleStorage.readScramCredentials(config.directories());
    Settings settings = config.settings();
    ScramHash hash =
        ScramHash.forMechanismName(settings.getText("sasl.mechanism.controller.protocol"));
    return withListedUsers(users, settings, hash == null ? List.of() : List.of(hash));
  }

  /** Adds those credentials of {@code castellan.initial.scram.*} that {@code users} lacks. */
  public static Map<String, Map<String, String>> withListedUsers(
      Map<String, Map<String, String>> users, Settings settings, List<ScramHash> hashes) {
    InitialScramUsers.credentials(settings)
        .forEach((user, stored) ->
            stored.forEach(users.computeIfAbsent(user, name -> new TreeMap<>())::putIfAbsent));
    String listed = settings.originals().get(InitialScramUsers.KEY);
    if (listed == null) {
      return users;
    }
    for (ScramHash hash : hashes) {
      InitialScramUsers.parse(listed)
          .forEach((user, password) ->
              users
                  .computeIfAbsent(user, name -> new TreeMap<>())
                  .computeIfAbsent(hash.mechanism(), mechanism -> credential(hash, password)));
    }
    return users;
  }

  /** Returns the stored form of a password, with a new salt. */
  public static String credential(ScramHash hash, String password) {
    byte[] salt = new byte[SALT_BYTES];
    new SecureRandom().nextBytes(salt);
    return hash.credential(salt, hash.saltedPassword(password, salt, ITERATIONS), ITERATIONS)
        .text();
  }

  void setTreeSource(Supplier<ImmutableDataTree> source) {
    tree = source;
  }

  /** Returns a user's config, which maps each SCRAM mechanism to the user's credential for it. */
  Map<String, String> configOf(String user) {
    Supplier<ImmutableDataTree> source = tree;
    if (source == null || user.isEmpty()) {
      return Map.of();
    }
    ImmutableDataTree current = source.get();
    if (current.find(ClusterIdZnode.PATH) == null) {
      return initial.getOrDefault(user, Map.of());
    }
    String path = EntityConfigZnode.path(ConfigEntity.user(user));
    Znode znode = current.find(path);
    return znode == null ? Map.of() : EntityConfigZnode.decode(path, znode.data());
  }
}
