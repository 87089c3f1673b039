package io.castellan.zk.protocol.message;

import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.jute.JuteException;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The result of one operation in a multi or multiRead. */
public sealed interface MultiResult
    permits Check.Response,
        Create.Response,
        Create2.Response,
        Delete.Response,
        ErrorResult,
        GetChildren.Response,
        GetData.Response,
        SetData.Response {
  /**
   * Writes the body of this operation's result. The header that precedes each result in a multi
   * response is not written.
   */
  void write(JuteWriter writer);

  /** Returns the opcode to put in this result's multi header. */
  private OpCode type() {
    return switch (this) {
      case Create.Response _ -> OpCode.CREATE;
      case Create2.Response _ -> OpCode.CREATE2;
      case Delete.Response _ -> OpCode.DELETE;
      case SetData.Response _ -> OpCode.SET_DATA;
      case Check.Response _ -> OpCode.CHECK;
      case GetData.Response _ -> OpCode.GET_DATA;
      case GetChildren.Response _ -> OpCode.GET_CHILDREN;
      default -> OpCode.ERROR;
    };
  }

  /** Reads all results, up to and including the terminating header. */
  static List<MultiResult> readAll(JuteReader reader) {
    List<MultiResult> results = new ArrayList<>();
    for (MultiHeader header = MultiHeader.read(reader);
        !header.done();
        header = MultiHeader.read(reader)) {
      results.add(readOne(header.type(), reader));
    }
    return Collections.unmodifiableList(results);
  }

  /** Writes the results, followed by the terminating header. */
  static void writeAll(List<MultiResult> results, JuteWriter writer) {
    for (MultiResult result : results) {
      int err = result instanceof ErrorResult error ? error.err() : 0;
      new MultiHeader(result.type().code(), false, err).write(writer);
      result.write(writer);
    }
    MultiHeader.END.write(writer);
  }

  private static MultiResult readOne(int type, JuteReader reader) {
    @Nullable OpCode op = OpCode.fromCode(type);
    return switch (op) {
      case CREATE -> Create.Response.read(reader);
      case CREATE2 -> Create2.Response.read(reader);
      case DELETE -> new Delete.Response();
      case SET_DATA -> SetData.Response.read(reader);
      case CHECK -> new Check.Response();
      case GET_DATA -> GetData.Response.read(reader);
      case GET_CHILDREN -> GetChildren.Response.read(reader);
      case ERROR -> ErrorResult.read(reader);
      case null, default ->
          throw JuteException.of("multi result type", type, "1, 2, 4, 5, 8, 13, 15 or -1");
    };
  }
}
