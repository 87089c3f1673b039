package io.castellan.compat.amqp;

import io.castellan.testing.ThirdParty;
import java.util.Locale;
import org.junit.jupiter.api.Assumptions;

/**
 * The two servers under comparison.
 *
 * <p>{@code -Dcastellan.amqp.only=rabbitmq} skips the other one's tests. {@code
 * -Dcastellan.amqp.rabbitmq=5672,15672} names the AMQP and HTTP ports of a server that already runs
 * on 127.0.0.1 with the user guest, to use in place of the shared node. Both work for {@code
 * castellan} too.
 */
public enum Product {
  RABBITMQ,
  CASTELLAN;

  /** Skips the calling test if this server is deselected or not installed. */
  public void assumeAvailable() {
    Assumptions.assumeTrue(isSelected(), "castellan.amqp.only names the other server");
    if (this == RABBITMQ && runningPorts().isEmpty()) {
      ThirdParty.require(
          RabbitInstallation.find().isPresent(),
          "RabbitMQ is not installed (conda-forge: rabbitmq-server)");
    }
  }

  /** Returns the node that all tests in this JVM share, and starts it on first use. */
  public AmqpNode shared() {
    assumeAvailable();
    return SharedNodes.get(this);
  }

  boolean isSelected() {
    return System.getProperty("castellan.amqp.only", toString()).equals(toString());
  }

  String runningPorts() {
    return System.getProperty("castellan.amqp." + this, "");
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
