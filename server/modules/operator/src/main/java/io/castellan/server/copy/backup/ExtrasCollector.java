package io.castellan.server.copy.backup;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.CreateAcls.Request.AclCreation;
import io.castellan.server.copy.AclCopier;
import io.castellan.server.copy.CopyContext;
import io.castellan.server.copy.CopyReport;
import io.castellan.server.copy.GroupOffsetCopier;
import io.castellan.server.copy.GroupOffsetCopier.Commit;
import io.castellan.server.copy.TopicChoice;
import io.castellan.server.copy.backup.BackupManifest.Blob;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Reads everything but the topics for a backup. */
final class ExtrasCollector {
  private final ServerOptions servers;
  private final TopicChoice topics;
  private final CopyContext context;
  private final BackupExtras.BlobSink blobs;
  private final List<String> problems = new ArrayList<>();

  ExtrasCollector(
      ServerOptions servers, TopicChoice topics, CopyContext context, BackupExtras.BlobSink blobs) {
    this.servers = servers;
    this.topics = topics;
    this.context = context;
    this.blobs = blobs;
  }

  /**
   * Call it before the records are read, so that no group is ahead of them.
   *
   * @param copied the topics that this backup reads
   * @param kept all its topics, with those that it takes over from the earlier backup
   */
  BackupExtras collect(
      ClusterClient client, Set<String> copied, Set<String> kept, BackupExtras earlier)
      throws IOException, InterruptedException {
    return new BackupExtras(
        groups(client, copied, kept, earlier),
        acls(client, topics.filter(TopicChoice::isInternal).or(kept::contains), context.report()),
        definitions(),
        znodes());
  }

  /** Returns what could not be read. */
  List<Difference> differences() {
    return problems.stream().map(Difference.Kind.UNREAD::of).toList();
  }

  /**
   * Kafka deletes a topic's offsets with it, so those of a topic that is not copied are the earlier
   * ones.
   */
  private Map<String, List<Commit>> groups(
      ClusterClient client, Set<String> copied, Set<String> kept, BackupExtras earlier)
      throws InterruptedException {
    Map<String, List<Commit>> groups = new TreeMap<>();
    problems.addAll(
        CopyContext.retry(
            servers.patienceMs(),
            () -> {
              List<String> failures = new ArrayList<>();
              groups.putAll(GroupOffsetCopier.read(client, copied::contains, failures::add));
              return failures;
            }));
    earlier
        .groups()
        .forEach(
            (group, commits) ->
                commits.stream()
                    .filter(
                        commit -> !copied.contains(commit.topic()) && kept.contains(commit.topic()))
                    .forEach(
                        commit ->
                            groups.computeIfAbsent(group, key -> new ArrayList<>()).add(commit)));
    return groups;
  }

  private List<AclCreation> acls(
      ClusterClient client, Predicate<String> chosen, CopyReport report) {
    try {
      return AclCopier.read(client, chosen, "cluster");
    } catch (ClusterException e) {
      if (e.error().isRetriable()) {
        problems.add(e.getMessage());
      } else if (e.error() != ErrorCode.SECURITY_DISABLED) {
        report.notice(e.getMessage());
      }
      return List.of();
    }
  }

  private BackupExtras.@Nullable AmqpPart definitions() {
    DefinitionsApi api = servers.amqp();
    try {
      return api == null
          ? null
          : new BackupExtras.AmqpPart(
              blobs.add(Unpooled.wrappedBuffer(api.export())), api.streamTopics());
    } catch (IOException e) {
      problems.add(String.valueOf(e.getMessage()));
      return null;
    }
  }

  private List<Blob> znodes() throws IOException {
    ZnodeCopier tree = servers.zooKeeper(context);
    try {
      return tree == null ? List.of() : tree.save(blobs);
    } catch (ClusterException e) {
      problems.add(e.getMessage());
      return List.of();
    }
  }
}
