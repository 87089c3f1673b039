package io.castellan.server.amqp.stream;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.broker.VhostAccess;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Definition.TopicLink;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.definition.QueueType;
import io.castellan.server.logs.LogCluster;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides who may use a topic through a queue. Topics have one namespace, so naming a stream's
 * topic needs the permission for that stream, in its vhost. Any other topic is Kafka's.
 * Thread-safe.
 */
final class TopicAccess {
  private final LogCluster cluster;
  private final Definitions definitions;
  private final String defaultVhost;

  /** The links of the streams that created their topics, by topic. Kafka may have reused a name. */
  private final Map<String, List<TopicLink>> creators = new ConcurrentHashMap<>();

  TopicAccess(AmqpBroker broker) {
    this.cluster = broker.cluster();
    this.definitions = broker.definitions();
    this.defaultVhost = broker.config().defaultVhost();
  }

  void onChange(@Nullable Definition old, @Nullable Definition now) {
    // Runs on the control lane while event loops read. A replaced link is removed last, because a
    // topic without a creator would pass for Kafka's, and skip its stream's permissions.
    if (now instanceof TopicLink link && link.created()) {
      creators.merge(
          link.topic(), List.of(link), (a, b) -> Stream.concat(a.stream(), b.stream()).toList());
    }
    if (old instanceof TopicLink link && link.created()) {
      creators.computeIfPresent(
          link.topic(),
          (topic, links) -> {
            List<TopicLink> rest = new ArrayList<>(links);
            rest.remove(link);
            return rest.isEmpty() ? null : rest;
          });
    }
  }

  private @Nullable TopicLink creator(String topic) {
    TopicLink found = null;
    for (TopicLink link : creators.getOrDefault(topic, List.of())) {
      if (found == null || TopicKeeper.owns(cluster, link)) {
        found = link;
      }
    }
    return found;
  }

  /** Returns the stream in {@code /} that has a topic by its own name, or is about to. */
  @Nullable Queue namesake(String topic) {
    Queue queue = definitions.queue("/", topic);
    if (queue == null
        || queue.type() != QueueType.STREAM
        || StreamTopicNames.explicit(queue) != null) {
      return null;
    }
    TopicLink link = definitions.topicLink(queue.id());
    return link == null || link.topic().equals(topic) ? queue : null;
  }

  /** Returns whether a topic is that of a deleted stream, and about to go. */
  boolean isDoomed(String topic) {
    TopicLink creator = creator(topic);
    return creator != null && definitions.isDeleted(creator.queueId());
  }

  /** Returns whether a stream that has not asked for this topic must do with another. */
  boolean isTaken(Queue stream, String topic) {
    TopicLink creator = creator(topic);
    Queue other = creator == null ? null : definitions.queue(creator.queueId());
    return (other != null && !other.vhost().equals(stream.vhost()))
        || creators.keySet().stream().anyMatch(name -> StreamTopicNames.collide(topic, name));
  }

  /**
   * Returns the other streams whose messages are in a topic that a stream has created. Stored links
   * may tie a creator and a namesake of different vhosts to one topic.
   */
  private List<Queue> owners(Queue queue, String topic) {
    TopicLink link = creator(topic);
    Queue creator = link == null ? null : definitions.queue(link.queueId());
    if (creator == null) {
      return List.of();
    }
    List<Queue> owners = new ArrayList<>();
    if (!creator.name().equals(queue.name()) || !creator.vhost().equals(queue.vhost())) {
      owners.add(creator);
    }
    Queue namesake = queue.vhost().equals("/") ? null : namesake(topic);
    if (namesake != null && definitions.topicLink(namesake.id()) != null) {
      owners.add(namesake);
    }
    return owners;
  }

  /** Refuses a new queue a name that is another vhost's, whether or not the topic exists. */
  void checkName(VhostAccess access, Queue wanted, String topic) {
    if (StreamTopicNames.explicit(wanted) == null
        || !owners(wanted, topic).isEmpty()
        || access.hasTag("administrator")) {
      return;
    } else if (StreamTopicNames.isOfAnotherVhost(topic, wanted.vhost())) {
      throw refused(access, LogCluster.Access.READ, topic, "");
    }
    Queue namesake = wanted.vhost().equals("/") ? null : namesake(topic);
    // Of two that are declared at once, the first has the name. ACLs decide on Kafka's own topics.
    if (namesake != null
        && (wanted.id() == 0 || namesake.id() < wanted.id())
        && (!cluster.hasAuthorizer() || definitions.topicLink(namesake.id()) == null)) {
      checkOwner(access, LogCluster.Access.READ, namesake, topic);
    }
  }

  /** Checks Kafka's ACLs, and the permissions for the streams that own the topic. */
  void check(VhostAccess access, LogCluster.Access operation, Queue queue, String topic) {
    String user = access.user();
    if (user != null && !cluster.isAuthorized(user, access.address(), operation, topic)) {
      throw refused(access, operation, topic, "");
    } else if (operation != LogCluster.Access.DELETE) {
      owners(queue, topic).forEach(owner -> checkOwner(access, operation, owner, topic));
    }
  }

  private void checkOwner(
      VhostAccess access, LogCluster.Access operation, Queue owner, String topic) {
    String user = access.user();
    if (user != null && definitions.permission(owner.vhost(), user) == null) {
      throw refused(access, operation, topic, ""); // An outsider learns no names.
    }
    access
        .in(owner.vhost())
        .checkQueue(
            operation == LogCluster.Access.READ ? VhostAccess.Right.READ : VhostAccess.Right.WRITE,
            owner.name());
  }

  /** Checks the use of a stream. */
  void checkUse(VhostAccess access, VhostAccess.Right right, Queue stream) {
    TopicLink link = definitions.topicLink(stream.id());
    if (link != null && (right != VhostAccess.Right.CONFIGURE || TopicKeeper.owns(cluster, link))) {
      LogCluster.Access operation =
          switch (right) {
            case READ -> LogCluster.Access.READ;
            case WRITE -> LogCluster.Access.WRITE;
            case CONFIGURE -> LogCluster.Access.DELETE;
          };
      checkUse(access, operation, stream, link);
    }
  }

  private void checkUse(
      VhostAccess access, LogCluster.Access operation, Queue queue, TopicLink link) {
    String topic = link.topic();
    check(access, operation, queue, topic);
    if (namesOrphan(queue, link)) {
      throw refused(access, operation, topic, "");
    } else if (operation == LogCluster.Access.WRITE
        && link.restricted()
        && isKafkas(topic)
        && !mayWriteToKafka(access, topic)) {
      throw refused(
          access,
          operation,
          topic,
          StreamTopicNames.isInternal(topic)
              ? ""
              : ", who needs write permission for that name in vhost '" + defaultVhost + "'");
    }
  }

  /**
   * A deleted or unreadable stream has no permissions to ask, but its messages are still there. An
   * unreadable one's declarer, or an import, may declare it again.
   */
  private boolean namesOrphan(Queue queue, TopicLink link) {
    TopicLink creator = StreamTopicNames.explicit(queue) == null ? null : creator(link.topic());
    return creator != null
        && definitions.queue(creator.queueId()) == null
        && !definitions.isDeleted(queue.id())
        && (definitions.isDeleted(creator.queueId())
            || !(link.declarer().isEmpty() || link.declarer().equals(creator.declarer())));
  }

  private boolean isKafkas(String topic) {
    TopicLink creator = creator(topic);
    return creator == null
        || (!TopicKeeper.owns(cluster, creator) && !cluster.topicId(topic).isEmpty());
  }

  /**
   * Without ACLs, Kafka's topics count as the default vhost's, and the servers' own as nobody's.
   */
  boolean mayWriteToKafka(VhostAccess access, String topic) {
    return cluster.hasAuthorizer()
        || access.hasTag("administrator")
        || (!StreamTopicNames.isInternal(topic)
            && (access.vhost().equals("/")
                || access.vhost().equals(defaultVhost)
                || access.in(defaultVhost).has(VhostAccess.Right.WRITE, topic)));
  }

  /**
   * Authorizes an operation that the server performs on behalf of the user that declared a queue.
   */
  boolean declarerMay(LogCluster.Access operation, Queue queue, TopicLink link) {
    try {
      String user = link.declarer().isEmpty() ? null : link.declarer();
      InetAddress address = InetAddress.getByAddress(HexFormat.of().parseHex(link.address()));
      checkUse(new VhostAccess(definitions, queue.vhost(), user, address), operation, queue, link);
      return true;
    } catch (AmqpException | UnknownHostException e) {
      return false;
    }
  }

  /** Returns whether a queue names a topic that has since become another vhost's. */
  boolean isShutOut(Queue queue, TopicLink link) {
    return StreamTopicNames.explicit(queue) != null
        && owners(queue, link.topic()).stream()
            .anyMatch(owner -> !owner.vhost().equals(queue.vhost()))
        && !declarerMay(LogCluster.Access.READ, queue, link);
  }

  /**
   * Returns whether a reader that is permitted now may go on, as its topic's name changes hands.
   */
  BooleanSupplier permit(Queue queue, TopicLink link) {
    TopicLink checked = creator(link.topic());
    return () ->
        Objects.equals(checked, creator(link.topic()))
            || !(definitions.isDeleted(queue.id())
                || namesOrphan(queue, link)
                || isShutOut(queue, link));
  }

  private static AmqpException refused(
      VhostAccess access, LogCluster.Access operation, String topic, String advice) {
    return new AmqpException(
        ReplyCode.ACCESS_REFUSED,
        "%s access to topic '%s' refused for user '%s'%s"
            .formatted(operation.name().toLowerCase(Locale.ROOT), topic, access.user(), advice));
  }
}
