package io.castellan.server.kafka.handler;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.kafka.ApiTable;
import io.castellan.server.kafka.RequestLimits;
import io.castellan.server.kafka.admin.AutoCreation;
import io.castellan.server.kafka.controller.ClusterMember;

/**
 * Registers the handlers that describe or change cluster metadata: topics, partitions, configs and
 * features.
 */
public final class ClusterApis {
  private ClusterApis() {}

  /**
   * Registers the handlers.
   *
   * @param member reads and changes the cluster metadata
   * @param config the broker config
   * @param trial validates listener changes
   */
  public static void serve(
      ApiTable table, ClusterMember member, BrokerConfig config, ListenerTrial trial) {
    RequestLimits unused =
        // makes an invalid property fail at startup rather than in a request
        RequestLimits.get();
    AutoCreation autoCreation = new AutoCreation(member, config);
    table.serve(
        new MetadataHandler(member::image, autoCreation, config.topicCreation().autoCreate()));
    table.serve(new DescribeClusterHandler(member::image));
    table.serve(
        new DescribeTopicPartitionsHandler(member::image, config.clients().describedPartitions()));
    table.serve(new FindCoordinatorHandler(member::image, autoCreation));
    table.serve(new CreateTopicsHandler(member, config));
    table.serve(new DeleteTopicsHandler(member, config.topicCreation().deletable()));
    table.serve(new CreatePartitionsHandler(member));
    table.serve(new AlterPartitionHandler(member));
    table.serve(new ControlledShutdownHandler(member));
    table.serve(new AllocateProducerIdsHandler(member));
    table.serve(new ElectLeadersHandler(member));
    table.serve(new AlterPartitionReassignmentsHandler(member));
    table.serve(new ListPartitionReassignmentsHandler(member));
    table.serve(new DescribeConfigsHandler(member, config));
    table.serve(new AlterConfigsHandler(member, config, trial));
    table.serve(new IncrementalAlterConfigsHandler(member, config, trial));
    table.serve(new ListConfigResourcesHandler(member::image));
    table.serve(new UpdateFeaturesHandler(member));
  }
}
