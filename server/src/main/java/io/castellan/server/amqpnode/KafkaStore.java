package io.castellan.server.amqpnode;

import io.castellan.server.kafka.broker.KafkaBroker;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.service.BrokerService;
import java.util.List;
import java.util.Map;

/**
 * The store of {@code castellan run --amqp}: a broker that also serves Kafka's clients. Its config
 * files decide its cluster, and the tools can neither stop it nor discard its data.
 */
record KafkaStore(String node, BrokerService kafka) implements NodeStore {
  @Override
  public LogCluster startBroker() throws CommandRefusedException {
    KafkaBroker running = kafka.broker();
    if (running == null) {
      throw new CommandRefusedException(
          "failed", "The broker of " + node + " is down. See the node's log");
    }
    return running.logCluster();
  }

  @Override
  public void stopBroker() {}

  @Override
  public List<String> members() {
    return List.of();
  }

  @Override
  public void describe(Map<String, Object> status) {}

  @Override
  public boolean needsJoin(String seed) throws CommandRefusedException {
    throw hasData();
  }

  @Override
  public void join(String seed, Runnable onAdmitted) throws CommandRefusedException {
    throw hasData();
  }

  @Override
  public void checkCanReset() throws CommandRefusedException {
    throw hasData();
  }

  @Override
  public void reset(boolean force) throws CommandRefusedException {
    throw hasData();
  }

  @Override
  public Object admit(String joiner) throws CommandRefusedException {
    throw new CommandRefusedException(
        "failed",
        node
            + " belongs to a Kafka cluster. To add a node to it, start another of its brokers with"
            + " castellan run --amqp");
  }

  @Override
  public boolean knows(String other) {
    return false;
  }

  @Override
  public void checkQuorum() {}

  @Override
  public void remove(String other) {}

  @Override
  public void checkCanRemoveOffline() throws CommandRefusedException {
    throw new CommandRefusedException(
        "failed",
        "The quorum of "
            + node
            + " is that of its Kafka cluster. Start a majority of its ZooKeeper servers or"
            + " controllers, and forget the node without --offline");
  }

  @Override
  public void removeOffline(String other) {}

  private CommandRefusedException hasData() {
    return new CommandRefusedException(
        "has_data",
        node
            + " also serves Kafka, and this would discard its Kafka topics and znodes. Its cluster"
            + " is the one that server.properties names");
  }

  @Override
  public void close() {}
}
