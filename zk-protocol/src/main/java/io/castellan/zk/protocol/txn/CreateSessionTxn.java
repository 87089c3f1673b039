package io.castellan.zk.protocol.txn;

import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;

/**
 * The transaction that creates a session.
 *
 * @param timeoutMs the session timeout
 */
public record CreateSessionTxn(int timeoutMs) implements Txn {
  public static CreateSessionTxn read(JuteReader reader) {
    return new CreateSessionTxn(reader.readInt("timeOut"));
  }

  @Override
  public void write(JuteWriter writer) {
    writer.writeInt(timeoutMs);
  }
}
