package io.castellan.server.copy.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.CreateAcls.Request.AclCreation;
import io.castellan.server.copy.CopyContext;
import io.castellan.server.copy.TopicChoice;
import io.castellan.server.copy.backup.AmqpExport.FedQueue;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.Difference.Kind;
import io.castellan.server.copy.core.TopicAcls;
import io.castellan.server.copy.state.ClusterState;
import io.castellan.server.copy.state.ClusterState.StoredLogin;
import io.castellan.server.copy.state.GroupSnapshot;
import io.castellan.server.copy.state.StateReader;
import io.castellan.server.copy.store.BackupExtras;
import io.castellan.server.copy.store.BackupManifest.Blob;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.admin.QuotaCalls.EntityQuota;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Reads everything but the topics for a backup. */
final class ExtrasCollector {
  private final ServerOptions servers;
  private final TopicChoice topics;
  private final CopyContext context;
  private final BackupExtras.BlobSink blobs;
  private final List<Difference> unread = new ArrayList<>();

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
    Set<String> deleted =
        client
            .metadata(kept.stream().filter(name -> !copied.contains(name)).toList())
            .topics()
            .stream()
            .filter(topic -> topic.errorCode() == ErrorCode.UNKNOWN_TOPIC_OR_PARTITION.code())
            .map(topic -> String.valueOf(topic.name()))
            .collect(Collectors.toCollection(TreeSet::new));
    Reading reading =
        CopyContext.retryUntil(
            servers.patienceMs(),
            () -> read(client, copied, earlier),
            each -> each.reader.isFinal());
    unread.addAll(reading.reader.unread());
    ClusterState now = reading.state;
    ZnodeCopier tree = servers.zooKeeper(context);
    List<Blob> znodes = List.of();
    List<StoredLogin> users = now.users();
    try {
      if (tree != null) {
        znodes = tree.save(blobs);
        users = tree.withCredentials(users, String.valueOf(client.metadata(List.of()).clusterId()));
      }
    } catch (ClusterException e) {
      unread.add(Kind.ZNODES.of(e.getMessage()));
    }
    listUsers(users);
    // Kafka deletes a topic's offsets with it, and those of one that is not read would be too far.
    GroupSnapshot groups =
        now.groups()
            .plusOffsets(
                earlier
                    .state()
                    .groups()
                    .inTopics(name -> kept.contains(name) && !copied.contains(name)));
    boolean knowsAcls = unread.stream().noneMatch(each -> each.is(Kind.UNREAD, "acls"));
    List<AclCreation> acls = acls(now.acls(), earlier.acls(), kept, knowsAcls ? deleted : kept);
    BackupExtras.AmqpPart amqp = definitions();
    return BackupExtras.of(
        new ClusterState(groups, acls, now.quotas(), users),
        amqp,
        znodes,
        List.copyOf(deleted),
        differences());
  }

  /** Returns what could not be read. */
  List<Difference> differences() {
    return List.copyOf(unread);
  }

  private record Reading(ClusterState state, StateReader reader) {}

  /** A backup of some topics takes over the earlier quotas and users if it may not read them. */
  private Reading read(ClusterClient client, Set<String> copied, BackupExtras earlier) {
    StateReader reader = new StateReader(client, "cluster");
    StateReader optional = new StateReader(client, "cluster");
    StateReader access = topics.isEverything() ? reader : optional;
    reader.findHidden(topics);
    List<EntityQuota> quotas = access.quotas();
    List<StoredLogin> users = access.usersWithCredentials();
    for (String what : List.of("quotas", "users")) {
      if (access.lacksApi(what)) {
        context
            .report()
            .notice("These brokers cannot list their " + what + ", so the backup has none.");
      }
    }
    boolean takesOver = !optional.unread().isEmpty();
    return new Reading(
        new ClusterState(
            reader.groups(copied::contains),
            reader.acls(),
            takesOver ? earlier.quotas() : quotas,
            takesOver ? earlier.users() : users),
        reader);
  }

  /**
   * Returns the ACLs to store. A topic without any may be open to everyone.
   *
   * @param inheriting the topics that keep their earlier protection, which may have gone with them
   */
  private List<AclCreation> acls(
      List<AclCreation> now, List<AclCreation> earlier, Set<String> kept, Set<String> inheriting) {
    List<AclCreation> acls =
        new ArrayList<>(
            TopicAcls.withoutOtherTopics(
                now, topics.filter(TopicChoice::isInternal).or(kept::contains)));
    TopicAcls present = new TopicAcls(now);
    TopicAcls before = new TopicAcls(earlier);
    for (String topic : inheriting) {
      List<AclCreation> own = present.of(topic);
      before.of(topic).stream()
          .filter(acl -> own.isEmpty() || (TopicAcls.isDenial(acl) && !own.contains(acl)))
          .forEach(acls::add);
    }
    return acls;
  }

  private void listUsers(List<StoredLogin> users) {
    List<String> names =
        users.stream()
            .filter(login -> login.credential() == null)
            .map(StoredLogin::user)
            .distinct()
            .toList();
    if (!names.isEmpty()) {
      context
          .report()
          .line(
              "The backup has only the names of the SCRAM users %s. Their credentials need a super user's login at Castellan's brokers, or --zookeeper."
                  .formatted(String.join(", ", names)));
    }
  }

  private BackupExtras.@Nullable AmqpPart definitions() {
    DefinitionsApi api = servers.amqp();
    if (api == null) {
      return null;
    }
    try {
      AmqpExport export = api.export();
      export.feeds().forEach(queue -> addPosition(api, queue));
      return new BackupExtras.AmqpPart(
          blobs.add(Unpooled.wrappedBuffer(export.json().toString().getBytes(UTF_8))),
          api.streamTopics());
    } catch (IOException e) {
      unread.add(Kind.AMQP.of(String.valueOf(e.getMessage())));
      return null;
    }
  }

  private void addPosition(DefinitionsApi api, FedQueue queue) {
    try {
      List<Long> offsets = api.position(queue);
      if (offsets == null) {
        unread.add(
            queue.difference(
                "has no position in the backup. Servers tell it from Castellan 0.5 on."));
      } else {
        queue.setOffsets(offsets);
      }
    } catch (IOException e) {
      unread.add(queue.difference("has no position in the backup. " + e.getMessage()));
    }
  }
}
