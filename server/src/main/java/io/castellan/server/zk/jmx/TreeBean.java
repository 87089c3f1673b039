package io.castellan.server.zk.jmx;

import static io.castellan.server.zk.jmx.BeanAttribute.ofInt;
import static io.castellan.server.zk.jmx.BeanAttribute.ofText;

import io.castellan.server.zk.admin.AdminRooms;

/** Builds the MBean for the data tree and its watches. */
final class TreeBean {
  private TreeBean() {}

  static Bean of(AdminRooms rooms, LaneView view) {
    return new Bean("ZooKeeper data tree", view)
        .with(ofInt("NodeCount", "Znodes", rooms::nodeCount))
        .with(ofInt("WatchCount", "Watches", () -> rooms.ensemble().watches().watchCount()))
        .with(
            ofText(
                "LastZxid",
                "Last applied zxid",
                () -> "0x" + Long.toHexString(rooms.ensemble().tree().lastZxid())))
        .with(
            new BeanOperation(
                "approximateDataSize",
                "long",
                "Total size of all paths and data in bytes",
                rooms::approximateDataBytes))
        .with(
            new BeanOperation(
                "countEphemerals",
                "int",
                "Number of ephemeral znodes",
                () -> rooms.ensemble().tree().ephemerals().count()));
  }
}
