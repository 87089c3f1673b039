package io.castellan.server.kafka.zk.controller;

import io.castellan.server.kafka.zk.data.ControllerEpochZnode;
import io.castellan.server.kafka.zk.store.RetryingZkClient;
import io.castellan.server.zkclient.ZkMultiOperation;
import io.castellan.server.zkclient.ZkOperationResult;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.message.ErrorResult;
import io.castellan.zk.protocol.message.Multi;
import io.castellan.zk.protocol.message.MultiResult;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Performs a controller's ZooKeeper writes, each in a multi that first checks that its controller
 * epoch is still current. Owned by the controller lane.
 */
final class FencedZkWriter {
  private final RetryingZkClient znodes;
  private final int epochVersion;
  private final Runnable onFenced;

  /**
   * Creates the writer for one controller epoch.
   *
   * @param epochVersion the data version of {@code /controller_epoch} after the election
   * @param onFenced runs instead of the write's callback if another controller has been elected
   */
  FencedZkWriter(RetryingZkClient znodes, int epochVersion, Runnable onFenced) {
    this.znodes = znodes;
    this.epochVersion = epochVersion;
    this.onFenced = onFenced;
  }

  /**
   * Executes the writes in one ZooKeeper multi that first checks the controller epoch.
   *
   * @param done receives the results of the writes, excluding the result of the epoch check
   */
  void write(List<ZkMultiOperation> writes, Consumer<ZkOperationResult<List<MultiResult>>> done) {
    List<ZkMultiOperation> fenced = new ArrayList<>(writes.size() + 1);
    fenced.add(new ZkMultiOperation.CheckVersion(ControllerEpochZnode.PATH, epochVersion));
    fenced.addAll(writes);
    znodes.multi(
        fenced,
        result -> {
          if (isFenced(result)) {
            onFenced.run();
          } else {
            Multi.Response response = result.value();
            done.accept(
                new ZkOperationResult<>(
                    result.error(),
                    response == null
                        ? null
                        : response.results().subList(1, response.results().size())));
          }
        });
  }

  private static boolean isFenced(ZkOperationResult<Multi.Response> result) {
    Multi.Response response = result.value();
    return !result.isOk()
        && response != null
        && response.results().get(0) instanceof ErrorResult check
        && check.err() != KeeperError.OK.code();
  }
}
