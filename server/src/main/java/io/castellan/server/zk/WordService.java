package io.castellan.server.zk;

import io.castellan.server.net.Reply;
import io.castellan.zk.protocol.net.FourLetterWord;
import io.netty.channel.Channel;

/** Handles four-letter words received on a client port. */
interface WordService {
  /**
   * Sends the command's output and then closes the connection. Called on the connection's event
   * loop.
   */
  void answer(FourLetterWord word, Channel channel, Reply reply);

  /** Handles {@code stmk} and then closes the connection. Called on the connection's event loop. */
  void setTraceMask(long mask, Channel channel, Reply reply);
}
