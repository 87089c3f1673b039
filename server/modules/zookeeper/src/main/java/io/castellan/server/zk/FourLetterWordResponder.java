package io.castellan.server.zk;

import io.castellan.server.net.SingleUseRequestResponder;
import io.castellan.server.zk.admin.FourLetterCommands;
import io.castellan.zk.protocol.net.FourLetterWord;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Sends the output of a four-letter word and closes the connection. */
final class FourLetterWordResponder implements FourLetterWordHandler {
  private @Nullable FourLetterCommands commands;

  /** Sets the command implementations. Must be called before the first connection is accepted. */
  void setCommands(FourLetterCommands fourLetterWords) {
    commands = fourLetterWords;
  }

  @Override
  public void handle(FourLetterWord word, Channel channel, SingleUseRequestResponder reply) {
    if (commands == null) {
      reply.close();
      return;
    }
    commands.execute(word, text -> send(text, channel, reply));
  }

  @Override
  public void setTraceMask(long mask, Channel channel, SingleUseRequestResponder reply) {
    if (commands == null) {
      reply.close();
      return;
    }
    commands.setTraceMask(mask, text -> send(text, channel, reply));
  }

  private static void send(String text, Channel channel, SingleUseRequestResponder reply) {
    ByteBuf bytes = channel.alloc().buffer(ByteBufUtil.utf8MaxBytes(text));
    bytes.writeCharSequence(text, StandardCharsets.UTF_8);
    reply.sendAndClose(bytes);
  }
}
