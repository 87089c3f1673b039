package io.castellan.server.zk.metrics.jmx;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

/** Tests the object names of the ZooKeeper MBeans. */
class ZkMBeanNamesTest {
  @Test
  void objectNamesMatchApacheZooKeeper() {
    ZkMBeanNames standalone = ZkMBeanNames.standalone(2181);
    assertEquals(
        "org.apache.ZooKeeperService:name0=StandaloneServer_port2181",
        standalone.server().toString());
    assertEquals(
        "org.apache.ZooKeeperService:name0=StandaloneServer_port2181,name1=InMemoryDataTree",
        standalone.tree().toString());
    assertEquals(
        "org.apache.ZooKeeperService:name0=StandaloneServer_port2181,name1=Connections,"
            + "name2=127.0.0.1,name3=0x1a",
        standalone.connection("/127.0.0.1:4711", 0x1a).toString());
    assertEquals(
        "org.apache.ZooKeeperService:name0=ReplicatedServer_id3,name1=replica.3,name2=Follower,"
            + "name3=InMemoryDataTree",
        ZkMBeanNames.member(3, "follower").tree().toString());
  }

  @Test
  void quotesIpv6Addresses() {
    assertEquals(
        "\"0:0:0:0:0:0:0:1\"",
        ZkMBeanNames.standalone(1).connection("/0:0:0:0:0:0:0:1:4711", 1).getKeyProperty("name2"));
  }
}
