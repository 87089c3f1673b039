package io.castellan.server.zk.metrics.jmx;

import static io.castellan.server.zk.metrics.jmx.ZkMBeanAttribute.ofInt;
import static io.castellan.server.zk.metrics.jmx.ZkMBeanAttribute.ofString;

import io.castellan.server.zk.admin.AdminContext;

/** Builds the MBean for the data tree and its watches. */
final class DataTreeBean {
  private DataTreeBean() {}

  static ZkDynamicMBean of(AdminContext context, LaneAttributeReader laneReader) {
    return new ZkDynamicMBean("ZooKeeper data tree", laneReader)
        .with(ofInt("NodeCount", "Znodes", context::nodeCount))
        .with(ofInt("WatchCount", "Watches", () -> context.ensemble().watches().watchCount()))
        .with(
            ofString(
                "LastZxid",
                "Last applied zxid",
                () -> "0x" + Long.toHexString(context.ensemble().tree().lastZxid())))
        .with(
            new ZkMBeanOperation(
                "approximateDataSize",
                "long",
                "Total size of all paths and data in bytes",
                context::approximateDataBytes))
        .with(
            new ZkMBeanOperation(
                "countEphemerals",
                "int",
                "Number of ephemeral znodes",
                () -> context.ensemble().tree().ephemerals().count()));
  }
}
