package io.castellan.server.zk;

import io.castellan.server.net.ResponseSlot;
import io.castellan.server.zk.admin.FourLetterCommands;
import io.castellan.zk.protocol.net.FourLetterWord;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import java.nio.charset.StandardCharsets;

/**
 * Sends the output of a four-letter word and closes the connection. Called on the connection's
 * event loop.
 */
record FourLetterWordHandler(FourLetterCommands commands) {
  void handle(FourLetterWord word, Channel channel, ResponseSlot reply) {
    commands.execute(word, text -> send(text, channel, reply));
  }

  /** Handles {@code stmk}, the only word with an argument. */
  void setTraceMask(long mask, Channel channel, ResponseSlot reply) {
    commands.setTraceMask(mask, text -> send(text, channel, reply));
  }

  private static void send(String text, Channel channel, ResponseSlot reply) {
    ByteBuf bytes = channel.alloc().buffer(ByteBufUtil.utf8MaxBytes(text));
    bytes.writeCharSequence(text, StandardCharsets.UTF_8);
    reply.sendAndClose(bytes);
  }
}
