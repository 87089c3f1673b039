package io.castellan.server.kafka.controller;

import io.castellan.server.config.BrokerLayers;
import io.castellan.server.kafka.cluster.ClusterDelta;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.cluster.Controller;
import io.castellan.server.kafka.cluster.ControllerRules;
import io.castellan.server.kafka.interbroker.BrokerLinks;
import io.castellan.server.kafka.partition.PartitionHost;
import io.castellan.server.kafka.partition.ReplicationCounts;
import io.castellan.server.kafka.znodes.ZnodeFormat;
import io.castellan.server.lane.Lane;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts a controller each time this broker wins the election and stops it on resignation. Owned by
 * the controller lane, except for {@link #lastEpoch()}.
 */
final class ControllerTerms implements Election.Listener {
  private static final Logger log = LoggerFactory.getLogger(ControllerTerms.class);

  private static final String UNCLEAN_ELECTION = "unclean.leader.election.enable";

  private final int brokerId;
  private final MemberSettings settings;
  private final ZnodeFormat format;
  private final Znodes znodes;
  private final Announcements announcements;
  private final PartitionHost host;
  private final ReplicationCounts counts;
  private final BrokerLinks links;
  private final Lane lane;
  private final Supplier<ClusterImage> image;
  private final Consumer<ClusterDelta> publish;
  private final Runnable onFenced;
  private volatile int lastEpoch;
  private @Nullable ControllerDriver driver;
  private boolean closed;

  /**
   * Creates the lifecycle.
   *
   * @param image supplies the current cluster image
   * @param publish makes a metadata change visible on this broker
   * @param onFenced runs when a write shows that another controller has been elected
   */
  ControllerTerms(
      int brokerId,
      MemberSettings settings,
      ZnodeFormat format,
      Znodes znodes,
      Announcements announcements,
      PartitionHost host,
      ReplicationCounts counts,
      BrokerLinks links,
      Lane lane,
      Supplier<ClusterImage> image,
      Consumer<ClusterDelta> publish,
      Runnable onFenced) {
    this.brokerId = brokerId;
    this.settings = settings;
    this.format = format;
    this.znodes = znodes;
    this.announcements = announcements;
    this.host = host;
    this.counts = counts;
    this.links = links;
    this.lane = lane;
    this.image = image;
    this.publish = publish;
    this.onFenced = onFenced;
  }

  /** Returns the driver of the running controller, or null. */
  @Nullable ControllerDriver driver() {
    return driver;
  }

  /** Returns the last controller epoch that this broker won, or 0. */
  int lastEpoch() {
    return lastEpoch;
  }

  /** Stops the controller and ignores later elections. */
  void close() {
    closed = true;
    onResigned();
  }

  @Override
  public void onElected(int epoch, int epochVersion) {
    if (closed) {
      return;
    }
    onResigned();
    lastEpoch = epoch;
    Controller controller =
        new Controller(
            new ControllerRules(
                brokerId,
                epoch,
                format.topicIds(),
                settings.config().topicCreation().deletable(),
                this::isUncleanAllowed,
                (topic, replicas) -> LeastInSync.of(image.get(), topic, replicas),
                Uuids::next));
    ControllerDriver elected =
        new ControllerDriver(
            brokerId,
            controller,
            znodes,
            writes(epoch, epochVersion),
            format,
            settings,
            announcements,
            host,
            counts,
            links,
            lane,
            () -> image.get().topics(),
            publish);
    driver = elected;
    elected.start();
  }

  /**
   * Returns the writer for one controller epoch. A write from an earlier epoch may be fenced after
   * this broker was re-elected, which must not make the new controller resign.
   */
  FencedWrites writes(int epoch, int epochVersion) {
    return new FencedWrites(
        znodes,
        epochVersion,
        () -> {
          if (epoch == lastEpoch) {
            onFenced.run();
          }
        });
  }

  /**
   * Returns whether a topic allows unclean election. As in Apache Kafka, the controller's own
   * broker config is the default.
   */
  private boolean isUncleanAllowed(String topic) {
    ClusterImage now = image.get();
    String setting = now.topicConfig(topic).get(UNCLEAN_ELECTION);
    if (setting == null) {
      setting = now.brokerConfig(Integer.toString(brokerId)).get(UNCLEAN_ELECTION);
    }
    if (setting == null) {
      setting = now.brokerConfig(BrokerLayers.DEFAULT_NAME).get(UNCLEAN_ELECTION);
    }
    return (setting == null || setting.isBlank())
        ? settings.config().controller().uncleanElection()
        : Boolean.parseBoolean(setting.strip());
  }

  void onClusterConfig() {
    if (driver != null) {
      driver.onClusterConfig();
    }
  }

  @Override
  public void onResigned() {
    if (driver != null) {
      driver.end();
      driver = null;
    }
  }

  @Override
  public void onOther(int otherBrokerId) {
    log.info("Active controller is broker {}", otherBrokerId);
    ClusterDelta delta = new ClusterDelta();
    delta.setController(otherBrokerId);
    publish.accept(delta);
  }
}
