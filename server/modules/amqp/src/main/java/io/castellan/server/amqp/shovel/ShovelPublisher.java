package io.castellan.server.amqp.shovel;

import io.castellan.amqp.protocol.BasicMethod;
import io.castellan.amqp.protocol.ConfirmMethod;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.client.AmqpLink;
import io.castellan.server.amqp.client.MessageForwarder;
import io.castellan.server.amqp.client.RefusedException;
import io.castellan.server.amqp.client.Subscription.Delivery;
import io.castellan.server.amqp.config.ShovelConfig;
import io.castellan.server.lane.Clock;
import java.io.IOException;
import java.util.List;

/** Offers a shovel's messages on one link to the destination. Owned by the shovel's thread. */
final class ShovelPublisher {
  private final ShovelConfig config;
  private final AmqpLink link;
  private final ShovelIntake intake;
  private final OfferSchedule schedule;
  private final ShovelRewriter rewriter;
  private final Clock clock;
  private final boolean confirms;
  private MessageForwarder forwarder;

  ShovelPublisher(
      ShovelConfig config, AmqpLink link, ShovelIntake intake, ShovelRewriter rewriter, Clock clock)
      throws IOException {
    this.config = config;
    this.link = link;
    this.intake = intake;
    this.rewriter = rewriter;
    this.clock = clock;
    schedule = intake.schedule();
    confirms = config.ackMode() == ShovelConfig.AckMode.ON_CONFIRM;
    forwarder = prepareChannel();
  }

  private MessageForwarder prepareChannel() throws IOException {
    if (confirms) {
      link.call(new ConfirmMethod.Select(false), ConfirmMethod.SelectOk.class);
    }
    // Invariant: with confirms, this is the only way to an acknowledgement at the source.
    return new MessageForwarder((ids, all) -> intake.ack(ids), link);
  }

  /** Publishes messages, and tells the schedule what became of each. */
  void offer(List<Long> ids) throws IOException {
    try {
      publish(ids);
      unconfirmed(ids).forEach(id -> schedule.onRefused(id, null, clock.monotonicMs()));
    } catch (IOException e) {
      List<Long> rest = unconfirmed(ids);
      boolean goesOn = e instanceof RefusedException refusal && sparesOthers(refusal);
      if (goesOn && rest.size() == 1) {
        schedule.onRefused(rest.get(0), e.getMessage(), clock.monotonicMs());
      } else {
        rest.forEach(schedule::onUnanswered);
      }
      if (!goesOn) {
        throw e;
      } else if (!link.hasChannel()) {
        link.openChannel();
        ShovelConnector.declare(link, config, config.destination().side());
        forwarder = prepareChannel();
      }
    } finally {
      intake.flush();
    }
  }

  private void publish(List<Long> ids) throws IOException {
    for (long id : ids) {
      Delivery message = intake.get(id);
      BasicMethod.Publish route = ShovelRewriter.route(config, message.method());
      if (confirms) {
        forwarder.forward(id, route, rewriter.rewrite(message.content()));
      } else {
        link.publish(route, rewriter.rewrite(message.content()));
      }
    }
    if (confirms) {
      forwarder.trySettle();
    } else {
      link.flush();
      intake.ack(ids);
    }
  }

  private List<Long> unconfirmed(List<Long> ids) {
    return ids.stream().filter(schedule::contains).toList();
  }

  /** Returns whether messages for other queues may pass, so that the shovel has not failed. */
  private boolean sparesOthers(RefusedException refusal) {
    boolean wholeExchange =
        refusal.is(ReplyCode.NOT_FOUND)
            || (refusal.is(ReplyCode.ACCESS_REFUSED)
                && !String.valueOf(refusal.getMessage()).contains("access to topic '"));
    return link.isOpen()
        && config.reconnectDelayMs() > 0
        && !config.destination().isOneQueue()
        && !(wholeExchange && config.destination().exchange() != null);
  }
}
