package io.castellan.server.copy.backup;

import static io.castellan.server.text.NumberAndTimeFormatter.count;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;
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
import io.castellan.server.copy.store.BackupExtras.RetainedPage;
import io.castellan.server.copy.store.BackupManifest.Blob;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.admin.ConfigCalls;
import io.castellan.server.kafkaclient.admin.ConfigTarget;
import io.castellan.server.kafkaclient.admin.QuotaCalls.EntityQuota;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Reads everything but the topics for a backup. */
final class ExtrasCollector {
  private final ServerOptions servers;
  private final TopicChoice topics;
  private final CopyContext context;
  private final BackupExtras.BlobSink blobs;
  private final BackupExtras earlier;
  private final List<Difference> unread = new ArrayList<>();
  private @Nullable Reading reading;
  private @Nullable ZnodeCopier tree;
  private List<Blob> znodes = List.of();
  private BackupExtras.@Nullable AmqpPart amqp;

  /** Takes the previous backup's extras. */
  ExtrasCollector(
      ServerOptions servers,
      TopicChoice topics,
      CopyContext context,
      BackupExtras.BlobSink blobs,
      BackupExtras earlier) {
    this.servers = servers;
    this.topics = topics;
    this.context = context;
    this.blobs = blobs;
    this.earlier = earlier;
  }

  /** Call it before the first cut, because znodes and fed queues hold positions too. */
  void readOtherServers(ClusterClient client) throws IOException, InterruptedException {
    tree = servers.zooKeeper(context);
    try {
      znodes = tree == null ? List.of() : tree.save(blobs);
    } catch (ClusterException e) {
      unread.add(Kind.ZNODES.of(e.getMessage()));
      tree = null;
    }
    amqp = definitions(client);
  }

  /** Reads the groups, ACLs, quotas and users for a cut. The last reading counts. */
  void readState(ClusterClient client) throws InterruptedException {
    reading =
        CopyContext.retryUntil(
            servers.patienceMs(), () -> read(client), each -> each.reader.isFinal());
  }

  /**
   * Returns what the backup stores.
   *
   * @param copied the topics that this backup has read
   * @param kept all its topics, with those that it takes over from the earlier backup
   * @param deleted those of them that the cluster no longer has
   */
  BackupExtras extras(
      ClusterClient client, Set<String> copied, Set<String> kept, Set<String> deleted)
      throws IOException, InterruptedException {
    unread.addAll(requireNonNull(reading).reader.unread());
    ClusterState now = reading.state;
    List<StoredLogin> users = now.users();
    try {
      if (tree != null) {
        users = tree.withCredentials(users, String.valueOf(client.metadata(List.of()).clusterId()));
      }
    } catch (ClusterException e) {
      unread.add(Kind.ZNODES.of(e.getMessage()));
    }
    listUsers(users);

    // Kafka deletes a topic's offsets with it, and those of one that is not read would be too far.
    GroupSnapshot groups =
        now.groups()
            .inTopics(copied::contains)
            .plusOffsets(
                earlier
                    .state()
                    .groups()
                    .inTopics(name -> kept.contains(name) && !copied.contains(name)));
    boolean knowsAcls = unread.stream().noneMatch(each -> each.is(Kind.UNREAD, "acls"));
    List<AclCreation> acls = acls(now.acls(), earlier.acls(), kept, knowsAcls ? deleted : kept);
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
  private Reading read(ClusterClient client) {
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
            reader.groups(topics.filter(TopicChoice::isInternal)),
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

  private BackupExtras.@Nullable AmqpPart definitions(ClusterClient client) {
    DefinitionsApi api = servers.amqp();
    if (api == null) {
      if (topics.isEverything() && hasQueueServer(client)) {
        context
            .report()
            .line(
                "Without --amqp, the backup leaves out the queue server's definitions and messages, and MQTT's retained messages and sessions.");
      }
      return null;
    }
    try {
      AmqpExport export = api.export();
      export.feeds().forEach(queue -> addPosition(api, queue));
      return new BackupExtras.AmqpPart(
          blobs.add(Unpooled.wrappedBuffer(export.json().toString().getBytes(UTF_8))),
          api.streamTopics(),
          retained(api));
    } catch (IOException e) {
      unread.add(Kind.AMQP.of(String.valueOf(e.getMessage())));
      return null;
    }
  }

  /** Its topics are private, so only its config shows it. */
  private static boolean hasQueueServer(ClusterClient client) {
    String key = "castellan.amqp.enable";
    try {
      int broker = client.liveBrokers().stream().findFirst().orElse(-1);
      var config =
          client.send(broker, ConfigCalls.describe(ConfigTarget.broker(broker), List.of(key)));
      return Boolean.parseBoolean(config.value(key).orElse(""));
    } catch (ClusterException unknown) {
      return false;
    }
  }

  /** Stores MQTT's retained messages a page at a time, and says what the backup leaves out. */
  private @Nullable List<RetainedPage> retained(DefinitionsApi api) {
    String leftOut = "The backup leaves out the messages in classic and quorum queues, ";
    List<RetainedPage> pages = new ArrayList<>();
    try {
      JsonNode vhosts = api.mqttState();
      if (vhosts.isEmpty()) {
        context
            .report()
            .line(
                leftOut
                    + "and any MQTT sessions and retained messages. Servers give out the latter from Castellan 0.6 on.");
        return null;
      }
      long sessions = vhosts.valueStream().mapToLong(each -> each.path("sessions").asLong()).sum();
      context
          .report()
          .line(
              leftOut
                  + "delayed messages, MQTT's wills, and "
                  + count(sessions, "MQTT session")
                  + ".");
      for (JsonNode each : vhosts) {
        if (each.path("retained").asLong() > 0) {
          addPages(api, each.path("vhost").asText(), pages);
        }
      }
    } catch (IOException e) {
      unread.add(Kind.AMQP.of("retained", String.valueOf(e.getMessage())));
    }
    return pages;
  }

  private void addPages(DefinitionsApi api, String vhost, List<RetainedPage> pages)
      throws IOException {
    for (String after = ""; after != null; ) {
      JsonNode page = api.retained(vhost, after);
      Blob content = blobs.add(Unpooled.wrappedBuffer(JsonMappers.bytes(page)));
      pages.add(new RetainedPage(vhost, page.path("messages").size(), content));
      after = page.path("next").textValue();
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
