package io.castellan.server.kafka.log.dir;

import io.castellan.server.fault.Fault;
import io.castellan.server.storage.DirectoryReport;
import io.castellan.server.storage.DirectoryReport.Loss;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Explains a log directory to the operator, with what its broker found at the last start. */
public final class LogDirectoryReport {
  private LogDirectoryReport() {}

  public static DirectoryReport of(Path directory) {
    DirectoryState state = new DirectoryState(directory);
    List<Loss> losses = new ArrayList<>();
    String forgotten = state.refusals().get(Fault.METADATA_OLDER.name());
    if (forgotten != null) {
      losses.add(
          new Loss(
              "The cluster's metadata is older than the logs. Put the current metadata back.",
              "Later topics, configs and ACLs. These logs may be set aside, truncated, or shortened by an older retention: "
                  + forgotten,
              state::requestAcceptance));
    }
    String behind = state.refusals().get(Fault.LOGS_OLDER.name());
    if (behind != null) {
      losses.add(
          new Loss(
              "A log directory is an older copy. Put the current one back, or start the other replicas.",
              "What was written after the copy, unless another replica has it, in: " + behind,
              state::requestAcceptance));
    }
    String lost = state.lostLogs().stream().map(Object::toString).collect(Collectors.joining(" "));
    if (!lost.isEmpty()) {
      losses.add(
          new Loss(
              "Logs are missing, so their replicas do not lead. Mount their disk, or start the other replicas.",
              "All records, unless another replica has them, of: " + lost,
              state::requestAcceptance));
    }
    return new DirectoryReport(directory, "log directory", facts(directory, state), losses);
  }

  private static List<String> facts(Path directory, DirectoryState state) {
    List<String> facts = new ArrayList<>();
    MetaProperties meta = MetaProperties.read(directory);
    facts.add(
        meta == null
            ? "It has no meta.properties: it is new, or its disk is not mounted."
            : "It belongs to node "
                + meta.brokerId()
                + " of the cluster "
                + meta.clusterId()
                + ".");
    Map<PartitionDirectoryName.State, Long> counts =
        Stream.ofNullable(directory.toFile().list())
            .flatMap(Stream::of)
            .collect(
                Collectors.groupingBy(
                    name -> PartitionDirectoryName.parse(name).state(), Collectors.counting()));
    facts.add(
        "Logs: %s. Stray logs: %s. Missing logs: %s."
            .formatted(
                counts.getOrDefault(PartitionDirectoryName.State.LIVE, 0L),
                counts.getOrDefault(PartitionDirectoryName.State.STRAY, 0L),
                state.isLostUnknown()
                    ? "unknown, because their list is damaged"
                    : state.lostLogs().size()));
    if (state.run().number() >= 0) {
      String end =
          CleanShutdownFile.exists(directory)
              ? "stopped cleanly."
              : "is still running or did not stop cleanly.";
      facts.add("Its last run has the number " + state.run().number() + ", and " + end);
    }
    if (state.countTailsInDoubt() > 0) {
      facts.add(
          "Logs that may have lost their end, and are yet to be compared with another replica: "
              + state.countTailsInDoubt()
              + ".");
    }
    return facts;
  }
}
