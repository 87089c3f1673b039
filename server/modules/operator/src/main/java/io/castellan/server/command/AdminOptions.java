package io.castellan.server.command;

import io.castellan.server.cli.ClusterOptions;
import io.castellan.server.cli.ClusterTarget;
import io.castellan.server.cli.Invocation;
import io.castellan.server.config.ConfigException;
import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.client.KafkaClusterClient;
import java.io.IOException;
import java.util.function.Predicate;
import java.util.function.Supplier;
import picocli.CommandLine.Mixin;

/** The options that all commands for topics, groups, users and ACLs have. */
final class AdminOptions {
  @Mixin OutputOptions output = new OutputOptions();
  @Mixin ClusterOptions cluster = new ClusterOptions();

  AdminSession open(Invocation call) throws IOException {
    ClusterTarget target = cluster.resolve(call);
    return new AdminSession(
        call.terminal(), output, target, new KafkaClusterClient(call.connect(target)));
  }

  /** Lets an operation validate arguments, and reports its refusal as a usage error. */
  static <T> T valid(Supplier<T> validation) {
    try {
      return validation.get();
    } catch (OperationException e) {
      throw new ConfigException(e.getMessage());
    }
  }

  /**
   * Keeps {@code --if-exists} from passing over {@code a,b}, which is absent, if {@code a} exists.
   */
  static void refuseList(String kind, String absent, Predicate<String> exists) {
    for (String part : absent.split("[,;\\s]+", -1)) {
      require(
          part.isEmpty() || part.equals(absent) || !exists.test(part),
          "There is no %s '%s', but there is %s. Give each name as an argument of its own"
              .formatted(kind, absent, part));
    }
  }

  static void require(boolean condition, String usageError) {
    if (!condition) {
      throw new ConfigException(usageError);
    }
  }
}
