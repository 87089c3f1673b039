package io.castellan.server.zk;

import io.castellan.server.net.SingleUseRequestResponder;
import io.castellan.zk.protocol.net.FourLetterWord;
import io.netty.channel.Channel;

/** Handles four-letter words received on a client port. */
interface FourLetterWordHandler {
  /**
   * Sends the output of a four-letter word and then closes the connection. Called on the
   * connection's event loop.
   */
  void handle(FourLetterWord word, Channel channel, SingleUseRequestResponder reply);

  /**
   * Handles the {@code stmk} (set trace mask) four-letter word and then closes the connection.
   * Called on the connection's event loop.
   */
  void setTraceMask(long mask, Channel channel, SingleUseRequestResponder reply);
}
