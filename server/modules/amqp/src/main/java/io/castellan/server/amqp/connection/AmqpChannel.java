package io.castellan.server.amqp.connection;

import static java.util.Objects.requireNonNull;

import io.castellan.amqp.protocol.AccessMethod;
import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.BasicMethod;
import io.castellan.amqp.protocol.ChannelMethod;
import io.castellan.amqp.protocol.Command;
import io.castellan.amqp.protocol.ConfirmMethod;
import io.castellan.amqp.protocol.Content;
import io.castellan.amqp.protocol.DecodeError;
import io.castellan.amqp.protocol.ExchangeMethod;
import io.castellan.amqp.protocol.Method;
import io.castellan.amqp.protocol.QueueMethod;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.amqp.protocol.TxMethod;
import io.castellan.server.amqp.broker.VhostAccess;
import io.castellan.server.amqp.frontend.ChannelCounters;
import io.castellan.server.amqp.frontend.ClientChannel;
import io.castellan.server.amqp.frontend.ClientKind;
import io.castellan.server.amqp.frontend.CommandBacklog;
import io.castellan.server.amqp.frontend.ConnectionInfo;
import io.castellan.server.amqp.message.Message;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A channel's life cycle, and the order of its commands. */
final class AmqpChannel {
  private static final Logger log = LoggerFactory.getLogger(AmqpChannel.class);
  private static final int CHANNEL_BYTES = 2048;

  /** Marks the place in the backlog at which the connection has ended. */
  private static final Object END = new Object();

  final AmqpConnection connection;
  final int number;
  final VhostAccess access;
  final ChannelCounters counters;

  final ClientChannel core;

  private final ChannelDeclarations declarations;
  private final ChannelPublisher publishing;
  private final ChannelConsumers consuming;
  private final CommandBacklog backlog;

  /** The command that is being handled, or that the backlog waits for. */
  private @Nullable Method current;

  private boolean open = true;

  /** Whether the server has sent channel.close. */
  private boolean closeSent;

  AmqpChannel(AmqpConnection connection, int number) {
    connection.client.reserve(CHANNEL_BYTES, "channel");
    connection.client.registry.admitChannel(connection.handshake.user);
    this.connection = connection;
    this.number = number;
    access = connection.access();
    core = new ClientChannel(connection.client, number, access, ClientKind.AMQP.protocol());
    counters = core.counters;
    backlog = new CommandBacklog(connection.client, this::handle, this::fail);
    declarations = new ChannelDeclarations(this);
    consuming = new ChannelConsumers(this, declarations);
    publishing = new ChannelPublisher(this, consuming);
  }

  boolean isOpen() {
    return open;
  }

  void send(Method method) {
    if (open) {
      connection.frames.write(number, method);
    }
  }

  void reply(boolean noWait, Method method) {
    if (!noWait) {
      send(method);
    }
  }

  void send(Method method, Message message) {
    if (open) {
      connection.frames.write(number, method, message);
    }
  }

  /** Takes a command or a decoding error. */
  void receive(Object input) {
    backlog.receive(input);
  }

  private void handle(Object input) {
    if (input instanceof Command command) {
      current = command.method();
      dispatch(command.method(), command.content());
    } else if (input instanceof DecodeError bad) {
      fail(bad.error(), bad.classId(), bad.methodId());
    } else {
      shutDown();
    }
  }

  private void dispatch(Method method, @Nullable Content content) {
    if (method instanceof ChannelMethod.Close) {
      // The close-ok waits for the queues, so a client that has received it knows that its earlier
      // publishes and acks have been processed, even without confirms.
      shutDown();
      await(core.ended, _ -> confirmClose());
    } else if (!open) {
      if (method instanceof ChannelMethod.CloseOk && closeSent) {
        remove();
      }
    } else if (method instanceof BasicMethod.Publish publish) {
      publishing.publish(publish, requireNonNull(content));
    } else if (method instanceof BasicMethod basic) {
      consuming.handle(basic);
    } else if (method instanceof ExchangeMethod || method instanceof QueueMethod) {
      declarations.handle(method);
    } else if (method instanceof TxMethod || method instanceof ConfirmMethod) {
      publishing.handle(method);
    } else if (method instanceof ChannelMethod.Open) {
      throw new AmqpException(ReplyCode.CHANNEL_ERROR, "second 'channel.open' seen");
    } else if (method instanceof ChannelMethod.Flow flow) {
      if (!flow.active()) {
        throw new AmqpException(ReplyCode.NOT_IMPLEMENTED, "active=false");
      }
      send(new ChannelMethod.FlowOk(true));
    } else if (method instanceof AccessMethod.Request) {
      send(new AccessMethod.RequestOk());
    } else {
      throw unexpected();
    }
  }

  static AmqpException unexpected() {
    return new AmqpException(ReplyCode.COMMAND_INVALID, "unimplemented method");
  }

  private void confirmClose() {
    connection.frames.write(number, new ChannelMethod.CloseOk());
    remove();
  }

  /** Frees the number. What the client has already sent for it belongs to its next channel. */
  private void remove() {
    connection.remove(number);
    backlog.clear().forEach(connection::handle);
  }

  /** See {@link CommandBacklog#await}. */
  <T> void await(CompletableFuture<T> future, Consumer<T> action) {
    backlog.await(future, action);
  }

  void drain() {
    backlog.drain();
  }

  void fail(Throwable cause) {
    if (!(cause instanceof AmqpException)) {
      log.error(
          "An AMQP command failed unexpectedly connection={}", connection.client.name(), cause);
    }
    AmqpException error =
        cause instanceof AmqpException refusal
            ? refusal
            : new AmqpException(ReplyCode.INTERNAL_ERROR, String.valueOf(cause.getMessage()));
    fail(error, current == null ? 0 : current.classId(), current == null ? 0 : current.methodId());
  }

  void fail(AmqpException error, int classId, int methodId) {
    if (open && error.code().closesConnection()) {
      connection.fail(error, classId, methodId);
    } else if (open) {
      log.info(
          "Closing an AMQP channel connection={} channel={} reason={}",
          connection.client.name(),
          number,
          error.replyText());
      // Nothing is sent after channel.close, so the confirms that are due leave first.
      publishing.flushConfirms();
      send(new ChannelMethod.Close(error.code().code(), error.replyText(), classId, methodId));
      closeSent = true;
      shutDown();
    }
  }

  /** Ends the channel with its connection, and completes when its work is stored. */
  CompletableFuture<Void> end(boolean finishBacklog) {
    if (finishBacklog) {
      receive(END);
    } else {
      backlog.clear();
      shutDown();
    }
    return core.ended;
  }

  private void shutDown() {
    if (open) {
      open = false;
      // The rollback makes deliveries with uncommitted acks unacked again, so that they are
      // requeued too. The work ends last, once it counts those requeues and the cancels.
      publishing.rollBack();
      consuming.shutDown();
      connection.client.state.add(-CHANNEL_BYTES);
      connection.client.registry.onChannelClosed(connection.handshake.user);
      core.work.done(true);
    }
  }

  void tick(long nowMs) {
    if (connection.output.turn.used() > 0
        && (current instanceof BasicMethod.Get || current instanceof BasicMethod.Consume)) {
      backlog.extendWait(nowMs);
    }
    backlog.tick(nowMs);
    if (open) {
      consuming.unacked().checkTimeout(nowMs);
    }
  }

  ConnectionInfo.@Nullable ChannelInfo describe() {
    return open
        ? consuming.describe(
            publishing.isConfirming(), publishing.unconfirmed(), publishing.uncommitted())
        : null;
  }
}
