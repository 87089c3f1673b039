package io.castellan.zk.protocol.message;

import io.castellan.zk.protocol.jute.JuteWriter;

/** A request that is allowed inside a multiRead. */
public sealed interface MultiReadOp permits GetChildren.Request, GetData.Request {

  void write(JuteWriter writer);
}
