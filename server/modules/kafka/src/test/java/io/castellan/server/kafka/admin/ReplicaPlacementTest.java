package io.castellan.server.kafka.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import io.castellan.server.kafka.metadata.FinalizedFeatures;
import io.castellan.server.kafka.metadata.InactiveBrokers;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class ReplicaPlacementTest {
  @Test
  void assignsLeadersRoundRobinAndVariesFollowersBetweenRounds() throws Exception {
    assertEquals(
        "{0=[0, 1], 1=[1, 2], 2=[2, 0], 3=[0, 2], 4=[1, 0], 5=[2, 1]}",
        ReplicaPlacement.place(brokers("", "", ""), 0, 6, 2, 0, 0).toString());
    assertEquals(
        "{4=[0], 5=[1]}", ReplicaPlacement.place(brokers("", "", ""), 4, 2, 1, 2, 2).toString());
    assertEquals("{0=[0]}", ReplicaPlacement.place(brokers(""), 0, 1, 1, 7, 7).toString());
  }

  @Test
  void spreadsReplicasEvenlyAcrossRacksAndBrokers() throws Exception {
    Map<Integer, Integer> replicasPerBroker = new HashMap<>();
    List<String> racks = List.of("a", "b", "c", "a", "b", "c");
    var assignment = ReplicaPlacement.place(brokers(racks.toArray(new String[0])), 0, 36, 3, 1, 2);
    for (List<Integer> replicas : assignment.values()) {
      assertEquals(3, new HashSet<>(replicas.stream().map(racks::get).toList()).size());
      replicas.forEach(id -> replicasPerBroker.merge(id, 1, Integer::sum));
    }
    assertEquals(6, replicasPerBroker.size());
    replicasPerBroker.values().forEach(count -> assertEquals(18.0, count, 6.0));
  }

  @Test
  void rejectsInvalidPartitionCountOrReplicationFactor() {
    assertThrows(
        InvalidAdminRequestException.class,
        () -> ReplicaPlacement.place(brokers("", ""), 0, 1, 3, 0, 0));
    assertThrows(
        InvalidAdminRequestException.class,
        () -> ReplicaPlacement.place(brokers(""), 0, 0, 1, 0, 0));
    assertThrows(
        InvalidAdminRequestException.class,
        () -> ReplicaPlacement.place(brokers(""), 0, 1, 0, 0, 0));
  }

  @Test
  void fencedBrokerGetsReplicasOnlyForTheSakeOfItsRack() throws Exception {
    assertEquals("{0=[0, 2], 1=[1, 2]}", withLastFenced(2, "a", "a", "b"));
    assertEquals("{0=[0, 2], 1=[1, 2]}", withLastFenced(2, "", "", "b"));
    assertEquals("{0=[0, 1], 1=[1, 0]}", withLastFenced(2, "a", "b", "b"));
    assertEquals("{0=[0, 1], 1=[1, 0]}", withLastFenced(2, "", "", ""));
    assertEquals("{0=[0, 1, 2], 1=[1, 0, 2]}", withLastFenced(3, "", "", ""));
    assertEquals("{0=[0], 1=[1]}", withLastFenced(1, "a", "a", "b"));
  }

  private static String withLastFenced(int replicationFactor, String... racks) throws Exception {
    Map<Integer, BrokerImage> live = new HashMap<>();
    brokers(racks).forEach(broker -> live.put(broker.id(), broker));
    int last = racks.length - 1;
    ClusterMetadataDelta delta = new ClusterMetadataDelta();
    delta.setInactiveBrokers(
        new InactiveBrokers(Map.of(last, live.remove(last)), Set.of(), Set.of()));
    delta.setBrokers(live);
    delta.setFeatures(new FinalizedFeatures(0, Map.of("metadata.version", 21)));
    return PlacementRules.place(ClusterImage.empty("c").apply(delta), 0, 2, replicationFactor, 0, 0)
        .toString();
  }

  private static List<BrokerImage> brokers(String... racks) {
    List<BrokerImage> brokers = new ArrayList<>();
    for (String rack : racks) {
      brokers.add(new BrokerImage(brokers.size(), 1, List.of(), rack.isEmpty() ? null : rack));
    }
    return brokers;
  }
}
