package io.castellan.server.copy.backup;

import io.castellan.server.config.ConfigException;
import io.castellan.server.copy.CopyContext;
import io.castellan.server.copy.store.BackupStore;
import io.castellan.server.lane.Clock;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command {@code castellan backup prune}. */
@Command(
    description =
        "Removes the backups that no --keep option keeps, and frees their space. The last good backup of each topic always stays. It may be killed, or run beside a backup.",
    footer = CopyContext.EXIT_CODES)
final class PruneTool implements CopyContext.Action {
  @Mixin LocationOptions location;

  @Option(
      names = "--keep-last",
      paramLabel = "COUNT",
      description =
          "Keep this many backups of each topic. Incomplete ones push out no complete one")
  @Nullable Integer last;

  @Option(
      names = "--keep-within",
      paramLabel = "AGE",
      description = "Keep those that are at most this much older than the newest, such as 30d")
  @Nullable String within;

  @Option(names = "--dry-run", arity = "0", description = "Show what would be removed")
  boolean isDryRun;

  PruneTool(LocationOptions location) {
    this.location = location;
  }

  @Override
  public boolean run(CopyContext context) throws IOException {
    if (last == null && within == null) {
      throw new ConfigException("Say what to keep, with --keep-last, --keep-within or both");
    } else if (last != null && last < 1) {
      throw new ConfigException("--keep-last must be at least 1");
    }
    var policy =
        new KeepPolicy(
            last == null ? 0 : last,
            within == null ? 0 : LocationOptions.ageMs("--keep-within", within));
    BackupStore store = location.open(context);
    context.call().terminal().notice("Location: " + store);
    return new BackupPruner(store, BackupStore.OBJECT_BYTES, context.report())
        .prune(policy, Clock.SYSTEM.wallClockMs(), isDryRun);
  }
}
