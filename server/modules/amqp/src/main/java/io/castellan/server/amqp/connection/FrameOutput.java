package io.castellan.server.amqp.connection;

import io.castellan.amqp.protocol.BasicMethod;
import io.castellan.amqp.protocol.Frames;
import io.castellan.amqp.protocol.Method;
import io.castellan.server.amqp.frontend.SocketOutput;
import io.castellan.server.amqp.message.Message;
import io.netty.buffer.ByteBuf;

/** Encodes a connection's frames straight into its output. */
final class FrameOutput {
  /** Room for a method with the longest consumer tag. */
  private static final int METHOD_BYTES = 320;

  private final SocketOutput output;
  private int frameMax;

  FrameOutput(SocketOutput output) {
    this.output = output;
  }

  void setFrameMax(int frameMax) {
    this.frameMax = frameMax;
  }

  void write(int channel, Method method) {
    ByteBuf out = output.buffer(0);
    int start = out.writerIndex();
    Frames.writeMethod(out, channel, method);
    output.countReply(out.writerIndex() - start);
  }

  void write(int channel, Method method, Message message) {
    int size = message.size();
    boolean small = size < SocketOutput.CHUNK_BYTES;
    ByteBuf out = output.buffer(small ? size + METHOD_BYTES : 0);
    Frames.writeMethod(out, channel, method);
    if (small) {
      Frames.writeContent(out, channel, message.properties(), message.body(), frameMax);
    } else {
      output.appendWrapped(
          Frames.wrapContent(channel, message.properties(), message.body(), frameMax));
    }
    output.countReply(method instanceof BasicMethod.Deliver ? 0 : size);
  }

  void writeHeartbeat() {
    Frames.writeHeartbeat(output.buffer(0));
  }
}
