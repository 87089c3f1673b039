package io.castellan.server.copy.mirror;

import io.castellan.server.copy.CopyReport;
import io.castellan.server.copy.EncryptionNotice;
import io.castellan.server.copy.RegistrySide;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.ops.schemas.RegistrySnapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/** A mirror's schemas, if they come from a registry's API and not from its topic. */
record MirrorSchemas(
    RegistrySide from, ClusterClient source, RegistrySide to, ClusterClient target) {
  boolean usesApi() {
    return from.isSource(source);
  }

  /** Returns what the target lacks. */
  List<Difference> compare() {
    return withSource(wanted -> to.compare(target, wanted));
  }

  /** Returns what the target lacks afterwards. It writes nothing unless it is still due. */
  List<Difference> copy(BooleanSupplier isDue, CopyReport report) {
    return withSource(wanted -> to.write(target, wanted, true, isDue, report));
  }

  /** Names the subjects that need keys, by the target's schemas if the source is gone. */
  void printEncrypted(boolean hasSource, CopyReport report) {
    if (hasSource) {
      EncryptionNotice.print(usesApi() ? from.read(compared -> {}) : null, source, report);
    } else {
      EncryptionNotice.print(to.readTarget(target), target, report);
    }
  }

  private List<Difference> withSource(Function<RegistrySnapshot, List<Difference>> action) {
    List<Difference> differences = new ArrayList<>();
    RegistrySnapshot wanted = from.read(differences::add);
    if (wanted != null) {
      differences.addAll(action.apply(wanted.withoutContextModes()));
    }
    return differences;
  }
}
