package io.castellan.server.copy;

import static io.castellan.server.text.NumberAndTimeFormatter.count;
import static java.util.Objects.requireNonNull;

import io.castellan.server.cli.ClusterTarget;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.HttpUrl;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.Difference.Kind;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.ops.schemas.RegistryConnection;
import io.castellan.server.ops.schemas.RegistryDiff;
import io.castellan.server.ops.schemas.RegistryExport;
import io.castellan.server.ops.schemas.RegistryImport;
import io.castellan.server.ops.schemas.RegistrySnapshot;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The schema registry of a source or a target, for schemas that are copied through its API. */
public final class RegistrySide {
  private final String option;
  private final List<HttpUrl> given;
  private final ClusterTarget cluster;

  /** Takes the option that names the registry, and its value. */
  public RegistrySide(String option, @Nullable String urls, ClusterTarget cluster) {
    this.option = option;
    this.given = RegistryConnection.parseOption(option, urls);
    this.cluster = cluster;
  }

  /** Returns whether the command line names the registry. */
  public boolean isGiven() {
    return !given.isEmpty();
  }

  /**
   * Returns whether a source's schemas come from this registry. A profile's yields to the topic,
   * which is the more exact copy.
   */
  public boolean isSource(ClusterClient client) {
    return isGiven()
        || (!cluster.properties().getOrDefault(RegistryConnection.URL_KEY, "").isBlank()
            && client.metadata(List.of(TopicChoice.SCHEMAS)).topics().stream()
                .allMatch(topic -> topic.partitions().isEmpty()));
  }

  /** Reads a source, and reports what it cannot read. Returns null if that is everything. */
  public @Nullable RegistrySnapshot read(Consumer<Difference> onUnread) {
    try {
      return export(requireNonNull(configured()), onUnread);
    } catch (OperationException e) {
      onUnread.accept(Kind.SCHEMAS.of("Cannot read the source's schemas. " + e.getMessage()));
      return null;
    }
  }

  /** Reads what it can of a target. Returns null if it has no registry that responds. */
  public @Nullable RegistrySnapshot readTarget(ClusterClient client) {
    try {
      return export(requireTarget(client), unread -> {});
    } catch (OperationException e) {
      return null;
    }
  }

  /** Returns what a target lacks, and changes nothing. */
  public List<Difference> compare(ClusterClient client, RegistrySnapshot wanted) {
    return onTarget(
        client,
        wanted,
        (target, differences) ->
            describe(
                new RegistryDiff(wanted, export(target, differences::add)), Map.of(), differences));
  }

  /**
   * Imports schemas into a target, and returns what it lacks afterwards.
   *
   * @param overwrites see {@link RegistryImport}
   * @param isDue is asked between the reading of the target, which may take long, and the import
   */
  public List<Difference> write(
      ClusterClient client,
      RegistrySnapshot wanted,
      boolean overwrites,
      BooleanSupplier isDue,
      CopyReport report) {
    return onTarget(
        client,
        wanted,
        (target, differences) -> {
          RegistrySnapshot before = export(target, differences::add);
          if (!isDue.getAsBoolean()) {
            return;
          }
          var diff = new RegistryDiff(wanted, before);
          Map<String, String> refusals = new HashMap<>();
          // A subject that could not be read would be taken for a new one.
          if (differences.isEmpty()
              && new RegistryImport(target, diff, overwrites, refusals::putIfAbsent).run()) {
            RegistrySnapshot after = export(target, differences::add);
            diff = new RegistryDiff(wanted, after);
            int added = after.versionCount() - before.versionCount();
            if (added > 0) {
              report.line("Added " + count(added, "schema version") + " to " + target + ".");
            }
          }
          describe(diff, refusals, differences);
        });
  }

  /**
   * Returns a target's registry, which may be that of a broker on this machine.
   *
   * @throws OperationException if none is known
   */
  public RegistryConnection requireTarget(ClusterClient client) {
    RegistryConnection found = configured();
    if (found == null
        && cluster.servers().stream()
            .map(HostPort::host)
            .allMatch(RegistryConnection::isLoopback)) {
      found = RegistryConnection.findLocal(client, cluster.properties());
    }
    if (found == null) {
      throw OperationException.notFound(
          "No schema registry is known for the target. Add %s URL, or set %s in its profile."
              .formatted(option, RegistryConnection.URL_KEY));
    }
    return found;
  }

  private List<Difference> onTarget(
      ClusterClient client,
      RegistrySnapshot wanted,
      BiConsumer<RegistryConnection, List<Difference>> action) {
    List<Difference> differences = new ArrayList<>();
    try {
      action.accept(requireTarget(client), differences);
    } catch (OperationException e) {
      if (wanted.versionCount() > 0) {
        differences.add(
            Kind.SCHEMAS.of(
                "The target may lack "
                    + count(wanted.versionCount(), "schema version")
                    + ". "
                    + e.getMessage()));
      }
    }
    return differences;
  }

  private @Nullable RegistryConnection configured() {
    return RegistryConnection.of(
        given, cluster.properties(), cluster.source() == ClusterTarget.Source.AMBIENT);
  }

  private static RegistrySnapshot export(
      RegistryConnection registry, Consumer<Difference> onUnread) {
    return RegistryExport.read(
        registry,
        (name, reason) ->
            onUnread.accept(
                difference(
                    name,
                    "Cannot read %s of %s. %s"
                        .formatted(RegistryDiff.title(name), registry, reason))));
  }

  private static void describe(
      RegistryDiff diff, Map<String, String> refusals, List<Difference> differences) {
    diff.differences()
        .forEach((name, text) ->
            differences.add(
                difference(name, (text + " " + refusals.getOrDefault(name, "")).strip())));
  }

  private static Difference difference(String scope, String text) {
    return Kind.SCHEMAS.of(scope.isEmpty() ? "." : scope, text);
  }
}
