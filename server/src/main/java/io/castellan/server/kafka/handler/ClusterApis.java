package io.castellan.server.kafka.handler;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.kafka.ApiTable;
import io.castellan.server.kafka.RequestLimits;
import io.castellan.server.kafka.admin.AutoCreation;
import io.castellan.server.kafka.controller.ClusterMember;

/** The APIs that speak of the cluster: what there is, and how it is changed. */
public final class ClusterApis {
  private ClusterApis() {}

  /**
   * Serve them.
   *
   * @param member knows the cluster and changes it
   * @param config defaults and permissions
   * @param trial of other listeners
   */
  public static void serve(
      ApiTable table, ClusterMember member, BrokerConfig config, ListenerTrial trial) {
    RequestLimits unused =
        RequestLimits.get(); // an invalid property fails the start, not a request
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
