package io.castellan.zk.protocol.message;

import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;

/**
 * The result of a failed operation in a multi or multiRead. When a multi fails, all of its
 * operations have this result.
 *
 * @param err the code of a {@link io.castellan.zk.protocol.KeeperError}, or 0 for an operation that
 *     precedes the failed one
 */
public record ErrorResult(int err) implements MultiResult {
  public static ErrorResult read(JuteReader reader) {
    return new ErrorResult(reader.readInt("err"));
  }

  @Override
  public void write(JuteWriter writer) {
    writer.writeInt(err);
  }
}
