package io.castellan.server.kafka.membership;

import io.castellan.server.heap.StateBudget.Account;
import io.castellan.server.heap.StateBudget.Scope;
import io.castellan.server.heap.StateKind;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import io.castellan.server.kafka.metadata.MetadataSize;
import io.castellan.server.lane.Lane;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This broker's view of the cluster, published as an immutable {@link ClusterImage}. Changes are
 * collected on the controller lane and published together when its queue is drained. The methods
 * from {@link #publishNow} on are for the metadata store, which calls them on the controller lane.
 * The others may be called from any thread.
 */
public final class MetadataCache {
  private static final Logger log = LoggerFactory.getLogger(MetadataCache.class);

  /**
   * An effectively infinite timeout for {@link #awaitImage}: 17 years, which is still small enough
   * to convert to nanoseconds without overflow.
   */
  public static final long NO_TIMEOUT_MS = Long.MAX_VALUE >> 24;

  private final Lane lane;
  private final MetadataSize size = new MetadataSize();
  private final Account topicAccount;
  private final Account configAccount;
  private final MetadataUpdateWaitQueue imageWaiters;
  private final Consumer<ClusterImage> onPublished;
  private volatile ClusterImage image = ClusterImage.empty("");
  private volatile int brokerId = -1;
  private volatile boolean forwards;
  private ClusterMetadataDelta pendingDelta = new ClusterMetadataDelta();
  private final List<BiConsumer<ClusterImage, ClusterImage>> imageListeners = new ArrayList<>();

  /**
   * Creates a metadata cache. Each new cluster image is passed to {@code onPublished} first, and
   * then to the other listeners.
   */
  public MetadataCache(Lane lane, Scope state, Consumer<ClusterImage> onPublished) {
    this.topicAccount = state.open(StateKind.TOPICS);
    this.configAccount = state.open(StateKind.ACLS);
    this.lane = lane;
    this.imageWaiters = new MetadataUpdateWaitQueue(lane);
    this.onPublished = onPublished;
  }

  /** Returns the latest published cluster image. */
  public ClusterImage image() {
    return image;
  }

  /** Returns this broker's id, or -1 before {@link BrokerLifecycle#resolveIdentity} completes. */
  public int brokerId() {
    return brokerId;
  }

  /** Returns whether this node is the controller. */
  public boolean isController() {
    return brokerId >= 0 && image.controllerId() == brokerId && !forwards;
  }

  /**
   * Marks the cache as that of a KRaft broker. Its image names as the controller a broker that only
   * forwards, because clients cannot reach the real one.
   */
  public void markForwarding() {
    forwards = true;
  }

  /**
   * Waits until the cluster image satisfies a condition.
   *
   * @param onSatisfied runs on the controller lane with the first image that satisfies it
   * @param onTimeout runs on the controller lane instead if the timeout expires
   */
  public void awaitImage(
      Predicate<ClusterImage> condition,
      long timeoutMs,
      Consumer<ClusterImage> onSatisfied,
      Runnable onTimeout) {
    lane.execute(() -> awaitOnLane(condition, timeoutMs, onSatisfied, onTimeout));
  }

  /**
   * Adds a listener that receives the previous and the new image on the controller lane. Listeners
   * run in the order in which they were added.
   */
  public void addImageListener(BiConsumer<ClusterImage, ClusterImage> listener) {
    lane.execute(() -> imageListeners.add(listener));
  }

  /**
   * Applies an UpdateMetadata request from the controller on another broker.
   *
   * @param update computes the delta from the current image
   * @param onPublished runs on the controller lane once the image contains the change
   */
  public void applyMetadataUpdate(
      Function<ClusterImage, ClusterMetadataDelta> update, Runnable onPublished) {
    lane.execute(() -> publishNow(update.apply(currentImage()), onPublished));
  }

  /** Publishes a change, and those that are pending, before running {@code onPublished}. */
  public void publishNow(ClusterMetadataDelta update, Runnable onPublished) {
    publish(update);
    publishPending();
    onPublished.run();
  }

  /** Adds a change to those that {@link #publishPending} publishes. */
  public void publish(ClusterMetadataDelta delta) {
    pendingDelta.merge(delta);
  }

  public void publishPending() {
    if (!pendingDelta.isEmpty()) {
      ClusterMetadataDelta delta = pendingDelta;
      pendingDelta = new ClusterMetadataDelta();
      setImage(image.apply(delta), delta);
    }
  }

  /** Publishes an image that was built from the metadata log. */
  public void replace(ClusterImage next, int controllerId) {
    ClusterMetadataDelta naming = new ClusterMetadataDelta();
    naming.setController(controllerId);
    setImage(next.apply(naming), next.changesSince(image));
  }

  private void setImage(ClusterImage next, ClusterMetadataDelta delta) {
    ClusterImage before = image;
    size.apply(before, delta);
    topicAccount.set(size.topicBytes());
    configAccount.set(size.configBytes());
    image = next;
    onPublished.accept(image);
    for (BiConsumer<ClusterImage, ClusterImage> listener : imageListeners) {
      try {
        listener.accept(before, image);
      } catch (RuntimeException | StackOverflowError e) {
        // Every node gets the same image, also after a restart, so stopping would stop them all.
        log.error(
            "Failed to apply a metadata change to a component, which keeps its previous settings",
            e);
      }
    }
    imageWaiters.onImage(image);
  }

  /** Publishes pending changes and returns the image. Must be called on the lane. */
  public ClusterImage currentImage() {
    publishPending();
    return image;
  }

  /** Like {@link #awaitImage}, but checks the condition before it returns. */
  public void awaitOnLane(
      Predicate<ClusterImage> condition,
      long timeoutMs,
      Consumer<ClusterImage> onSatisfied,
      Runnable onTimeout) {
    imageWaiters.await(currentImage(), condition, timeoutMs, onSatisfied, onTimeout);
  }

  public void onIdentified(String clusterId, int id) {
    brokerId = id;
    image = ClusterImage.empty(clusterId);
  }

  /** Returns the controller lane, which owns the cache and does not wait for the logs. */
  public Lane lane() {
    return lane;
  }
}
