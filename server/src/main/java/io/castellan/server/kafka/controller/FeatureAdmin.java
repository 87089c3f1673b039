package io.castellan.server.kafka.controller;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.cluster.ClusterDelta;
import io.castellan.server.kafka.cluster.FinalizedFeatures;
import io.castellan.server.kafka.znodes.BrokerZnode;
import io.castellan.server.kafka.znodes.FeatureZnode;
import io.castellan.server.kafka.znodes.ZnodeFormat;
import io.castellan.zk.protocol.KeeperError;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes which features the cluster uses. May be called from any thread; callbacks run on the
 * controller lane.
 */
public final class FeatureAdmin {
  private final Znodes znodes;
  private final Executor lane;
  private final ZnodeFormat format;
  private final Consumer<ClusterDelta> publish;
  private final Runnable showPublished;

  /** What the brokers that are alive know, one map for each. */
  public interface Survey {
    /**
     * @param brokers levels by feature, as each broker registered them, and none for one whose
     *     registration says nothing that can be understood; null when they cannot be read now
     */
    void accept(@Nullable List<Map<String, BrokerZnode.Levels>> brokers);
  }

  /**
   * @param showPublished puts what is published into the image now, and not at the drain's end
   */
  FeatureAdmin(
      Znodes znodes,
      Executor lane,
      ZnodeFormat format,
      Consumer<ClusterDelta> publish,
      Runnable showPublished) {
    this.znodes = znodes;
    this.lane = lane;
    this.format = format;
    this.publish = publish;
    this.showPublished = showPublished;
  }

  /** Ask what every live broker knows. */
  public void survey(Survey done) {
    lane.execute(
        () ->
            znodes.children(
                BrokerZnode.PARENT,
                false,
                result -> {
                  if (result.isOk()) {
                    survey(result.get().children(), done);
                  } else {
                    done.accept(null);
                  }
                }));
  }

  private void survey(List<String> names, Survey done) {
    List<Map<String, BrokerZnode.Levels>> brokers = new ArrayList<>();
    znodes.forEach(
        names,
        (name, next) ->
            znodes.read(
                BrokerZnode.PARENT + "/" + name,
                false,
                result -> {
                  if (result.isOk()) {
                    BrokerZnode broker =
                        ClusterReader.understood(
                            result, node -> BrokerZnode.read(BrokerZnode.id(name), node.data()));
                    brokers.add(broker == null ? Map.of() : broker.features());
                  }
                  next.run();
                }),
        () -> done.accept(brokers));
  }

  /**
   * Write the features in use, unless they have changed since they were looked at.
   *
   * @param before what was looked at
   * @param done takes {@code NONE}, {@code INVALID_UPDATE_VERSION} or {@code REQUEST_TIMED_OUT}
   */
  public void set(FinalizedFeatures before, Map<String, Integer> levels, Consumer<ErrorCode> done) {
    byte[] data = new FeatureZnode(true, levels).write(format);
    lane.execute(
        () ->
            znodes.write(
                FeatureZnode.PATH,
                data,
                (int) before.epoch(),
                written -> {
                  if (written.isOk()) {
                    ClusterDelta delta = new ClusterDelta();
                    delta.setFeatures(
                        new FinalizedFeatures(written.get().stat().version(), levels));
                    publish.accept(delta);
                    showPublished.run(); // who is answered may ask for the features at once
                    done.accept(ErrorCode.NONE);
                  } else {
                    done.accept(
                        written.error() == KeeperError.BAD_VERSION
                            ? ErrorCode.INVALID_UPDATE_VERSION
                            : ErrorCode.REQUEST_TIMED_OUT);
                  }
                }));
  }
}
