package io.castellan.zk.protocol.message;

import io.castellan.zk.protocol.jute.JuteWriter;

/** A request that is allowed inside a multi. */
public sealed interface MultiOp
    permits Check.Request, Create.Request, CreateTtl.Request, Delete.Request, SetData.Request {

  void write(JuteWriter writer);
}
