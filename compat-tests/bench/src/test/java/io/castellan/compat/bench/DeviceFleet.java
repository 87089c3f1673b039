package io.castellan.compat.bench;

import static io.netty.handler.codec.mqtt.MqttQoS.AT_LEAST_ONCE;
import static java.util.Objects.requireNonNull;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.mqtt.MqttConnAckMessage;
import io.netty.handler.codec.mqtt.MqttConnAckVariableHeader;
import io.netty.handler.codec.mqtt.MqttConnectReturnCode;
import io.netty.handler.codec.mqtt.MqttDecoder;
import io.netty.handler.codec.mqtt.MqttEncoder;
import io.netty.handler.codec.mqtt.MqttFixedHeader;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import io.netty.handler.codec.mqtt.MqttPublishVariableHeader;
import io.netty.handler.codec.mqtt.MqttSubAckMessage;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * MQTT 3.1.1 devices with one QoS 1 subscription each, and a back end that exchanges messages with
 * them. One event loop owns all state, and the caller waits for one step at a time.
 */
final class DeviceFleet implements AutoCloseable {
  private static final int PAYLOAD_BYTES = 100;
  private static final int KEEP_ALIVE_SECONDS = 60;
  private static final int CONNECT_WINDOW = 100;

  private static final int DELIVERY_WINDOW = 500;

  /** Linux takes long to find a free port once an address has used half of its range. */
  private static final int SOURCE_ADDRESSES = 8;

  private static final Duration ROUND_LIMIT = Duration.ofSeconds(40);
  private static final MqttFixedHeader PUBLISH =
      new MqttFixedHeader(MqttMessageType.PUBLISH, false, AT_LEAST_ONCE, false, 0);

  private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final InetSocketAddress server;
  private final boolean clean;
  private final int devicesPerTopic;
  private final Client backEnd = new Client(0, "back-end", "telemetry/#");
  private final List<Client> devices = new ArrayList<>();

  /** The devices from or to which this round's message has arrived. */
  private final BitSet arrived = new BitSet();

  /** Sends what the current step has room for, and returns whether the step is complete. */
  private BooleanSupplier step = () -> false;

  private CompletableFuture<Boolean> stepEnd = new CompletableFuture<>();
  private @Nullable String failure;
  private boolean exchanging;
  private int connecting;
  private int retries;
  private int round;
  private int sent;
  private int received;
  private int unacknowledged;

  DeviceFleet(int port, boolean clean, int devicesPerTopic) {
    server = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    this.clean = clean;
    this.devicesPerTopic = devicesPerTopic;
  }

  /** Connects and subscribes devices until there are enough, or the time is over. */
  void grow(int size, Duration limit) {
    long endNanos = System.nanoTime() + limit.toNanos();
    complete(
        limit.plus(ROUND_LIMIT),
        backEnd::connect,
        () -> {
          while (devices.size() < size
              && connecting < CONNECT_WINDOW
              && System.nanoTime() < endNanos) {
            int index = devices.size();
            Client device = new Client(index, "device-" + index, commandTopic(index));
            devices.add(device);
            device.connect();
          }
          return connecting == 0;
        });
  }

  int size() {
    return devices.size();
  }

  /** Returns how many attempts to connect have failed. */
  int retries() {
    return CompletableFuture.supplyAsync(() -> retries, loop).join();
  }

  /** Resets all devices' connections, as a load balancer does that restarts. */
  void disconnect() {
    complete(ROUND_LIMIT, () -> devices.forEach(Client::disconnect), () -> true);
  }

  /** Connects all devices at once, and returns whether each had its subscription in time. */
  boolean reconnect(Duration limit) {
    return run(limit, () -> connectFrom(0), () -> connecting == 0);
  }

  /** Sends one message from each device to the back end. */
  void fanIn() {
    exchange(1, index -> devices.get(index).publish("telemetry/" + index));
    // The server reads this after the acknowledgements, which are part of the round.
    complete(ROUND_LIMIT, () -> backEnd.publish("end"), () -> unacknowledged == 0);
  }

  /** Sends one message to each of the devices' topics. */
  void fanOut() {
    exchange(devicesPerTopic, index -> backEnd.publish(commandTopic(index)));
  }

  @Override
  public void close() {
    loop.shutdownGracefully(0, 0, TimeUnit.SECONDS).syncUninterruptibly();
  }

  /** Yields to the loop between batches, so that the first sockets need not wait for the last. */
  private void connectFrom(int first) {
    int end = Math.min(size(), first + CONNECT_WINDOW);
    devices.subList(first, end).forEach(Client::connect);
    if (end < size()) {
      connecting++; // For the remaining batches.
      loop.execute(() -> {
        connecting--;
        connectFrom(end);
      });
    }
  }

  private String commandTopic(int device) {
    return "commands/" + device / devicesPerTopic;
  }

  private void exchange(int copies, IntConsumer publish) {
    complete(
        ROUND_LIMIT,
        () -> {
          round++;
          sent = 0;
          received = 0;
          arrived.clear();
        },
        () -> {
          for (; sent < size() && sent + copies - received <= DELIVERY_WINDOW; sent += copies) {
            publish.accept(sent);
          }
          exchanging = received < size() || unacknowledged > 0;
          return !exchanging;
        });
  }

  private void complete(Duration limit, Runnable start, BooleanSupplier next) {
    if (!run(limit, start, next)) {
      throw new IllegalStateException(
          "more than %d s: devices=%d connecting=%d received=%d unacknowledged=%d"
              .formatted(limit.toSeconds(), size(), connecting, received, unacknowledged));
    }
  }

  private boolean run(Duration limit, Runnable start, BooleanSupplier next) {
    CompletableFuture<Boolean> end = new CompletableFuture<>();
    loop.execute(() -> {
      start.run();
      stepEnd = end;
      step = next;
      loop.schedule(() -> end.complete(false), limit.toMillis(), TimeUnit.MILLISECONDS);
      advance();
    });
    return end.join();
  }

  private void advance() {
    if (failure != null) {
      stepEnd.completeExceptionally(new IllegalStateException(failure));
    } else if (!stepEnd.isDone() && step.getAsBoolean()) {
      stepEnd.complete(true);
    }
  }

  /** A device or the back end, across its connections. */
  private final class Client {
    private final int index;
    private final String id;
    private final String filter;
    private @Nullable Channel socket;
    private boolean ready;
    private boolean hasSubscribed;
    private int packetId;

    Client(int index, String id, String filter) {
      this.index = index;
      this.id = id;
      this.filter = filter;
      loop.scheduleAtFixedRate(
          this::ping,
          Math.floorMod(index * 7919L, KEEP_ALIVE_SECONDS * 1000L), // A prime spreads them evenly.
          KEEP_ALIVE_SECONDS * 1000L,
          TimeUnit.MILLISECONDS);
    }

    void connect() {
      connecting++;
      open();
    }

    void disconnect() {
      Channel old = requireNonNull(socket);
      socket = null;
      ready = false;
      old.close();
    }

    void publish(String topic) {
      ByteBuf payload = requireNonNull(socket).alloc().buffer(PAYLOAD_BYTES);
      payload.writeInt(round).writeInt(index).writeZero(PAYLOAD_BYTES - 2 * Integer.BYTES);
      packetId = packetId % 0xffff + 1;
      unacknowledged++;
      send(
          new MqttPublishMessage(PUBLISH, new MqttPublishVariableHeader(topic, packetId), payload));
    }

    private void open() {
      Channel opened =
          new Bootstrap()
              .group(loop)
              .channel(NioSocketChannel.class)
              .option(ChannelOption.SO_LINGER, 0)
              .handler(
                  new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                      channel
                          .pipeline()
                          .addLast(MqttEncoder.INSTANCE, new MqttDecoder(), new Reader());
                    }
                  })
              .connect(
                  server, new InetSocketAddress("127.0.0." + (1 + index % SOURCE_ADDRESSES), 0))
              .channel();
      socket = opened;
      opened.closeFuture().addListener(closed -> onClosed(opened));
    }

    private void onClosed(Channel closed) {
      if (!closed.equals(socket) || loop.isShuttingDown()) {
        return;
      }
      if (ready) {
        fail("lost its connection");
      } else {
        retries++;
        loop.schedule(this::open, 1, TimeUnit.SECONDS);
      }
    }

    /** Each client sends a packet in each round, which serves as its ping. */
    private void ping() {
      if (ready && !exchanging) {
        send(MqttMessage.PINGREQ);
      }
    }

    private void onConnAck(MqttConnAckVariableHeader reply) {
      if (reply.connectReturnCode() != MqttConnectReturnCode.CONNECTION_ACCEPTED) {
        requireNonNull(socket).close();
      } else if (clean || !hasSubscribed) {
        send(
            MqttMessageBuilders.subscribe()
                .messageId(1)
                .addSubscription(AT_LEAST_ONCE, filter)
                .build());
      } else if (reply.isSessionPresent()) {
        onReady();
      } else {
        fail("lost its session");
      }
    }

    private void onSubAck(MqttSubAckMessage reply) {
      if (reply.payload().grantedQoSLevels().equals(List.of(AT_LEAST_ONCE.value()))) {
        hasSubscribed = true;
        onReady();
      } else {
        requireNonNull(socket).close();
      }
    }

    private void onReady() {
      ready = true;
      connecting--;
    }

    private void onPublish(MqttPublishMessage message) {
      MqttPublishVariableHeader header = message.variableHeader();
      ByteBuf payload = message.payload();
      boolean whole = payload.readableBytes() == PAYLOAD_BYTES;
      if (!whole
          || message.fixedHeader().qosLevel() != AT_LEAST_ONCE
          || !(equals(backEnd) || header.topicName().equals(filter))) {
        fail("got a wrong message: " + message);
        return;
      }
      requireNonNull(socket)
          .write(MqttMessageBuilders.pubAck().packetId(header.packetId()).build());
      // QoS 1 allows duplicates, which must not count for a message that is missing.
      boolean current = payload.readInt() == round;
      int device = equals(backEnd) ? payload.readInt() : index;
      if (current && !arrived.get(device)) {
        arrived.set(device);
        received++;
      }
    }

    private void send(MqttMessage packet) {
      requireNonNull(socket).writeAndFlush(packet);
    }

    private void fail(String what) {
      failure = id + " " + what;
      advance();
    }

    private final class Reader extends SimpleChannelInboundHandler<MqttMessage> {
      @Override
      public void channelActive(ChannelHandlerContext context) {
        context.writeAndFlush(
            MqttMessageBuilders.connect()
                .clientId(id)
                .cleanSession(clean)
                .keepAlive(KEEP_ALIVE_SECONDS)
                .build());
      }

      @Override
      protected void channelRead0(ChannelHandlerContext context, MqttMessage packet) {
        if (packet.decoderResult().isFailure()) {
          fail("got a malformed packet: " + packet.decoderResult());
          return;
        }
        switch (packet.fixedHeader().messageType()) {
          case CONNACK -> onConnAck(((MqttConnAckMessage) packet).variableHeader());
          case SUBACK -> onSubAck((MqttSubAckMessage) packet);
          case PUBLISH -> onPublish((MqttPublishMessage) packet);
          case PUBACK -> unacknowledged--;
          case PINGRESP -> {}
          default -> fail("got " + packet);
        }
      }

      @Override
      public void channelReadComplete(ChannelHandlerContext context) {
        context.flush();
        advance();
      }

      @Override
      public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (!(cause instanceof IOException)) {
          fail("failed: " + cause);
        }
        context.close();
      }
    }
  }
}
