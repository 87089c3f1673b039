package io.castellan.zk.protocol.message;

import io.castellan.zk.protocol.CreateMode;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.jute.JuteException;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The multi operation (opcode 14), which applies several writes atomically under one zxid. */
public final class Multi {
  private static final int NO_ERROR_YET = -1;

  private Multi() {}

  /**
   * One operation in a multi.
   *
   * @param type the opcode, which distinguishes create, create2 and createContainer because they
   *     share a request type
   * @param op the operation's request
   */
  public record Part(OpCode type, MultiOp op) {}

  /**
   * The multi request.
   *
   * @param parts the operations, in execution order
   */
  public record Request(List<Part> parts) {
    public static Request read(JuteReader reader) {
      List<Part> parts = new ArrayList<>();
      for (MultiHeader header = MultiHeader.read(reader);
          !header.done();
          header = MultiHeader.read(reader)) {
        parts.add(readPart(header.type(), reader));
      }
      return new Request(Collections.unmodifiableList(parts));
    }

    public void write(JuteWriter writer) {
      for (Part part : parts) {
        new MultiHeader(part.type.code(), false, NO_ERROR_YET).write(writer);
        part.op.write(writer);
      }
      MultiHeader.END.write(writer);
    }
  }

  /**
   * The multi response. If any operation failed, every result is an {@link ErrorResult}.
   *
   * @param results one result per operation, in order
   */
  public record Response(List<MultiResult> results) {
    public static Response read(JuteReader reader) {
      return new Response(MultiResult.readAll(reader));
    }

    public void write(JuteWriter writer) {
      MultiResult.writeAll(results, writer);
    }
  }

  private static Part readPart(int type, JuteReader reader) {
    @Nullable OpCode op = OpCode.fromCode(type);
    return switch (op) {
      case CREATE, CREATE2, CREATE_CONTAINER -> create(op, readCreate(reader));
      case CREATE_TTL -> createTtl(CreateTtl.Request.read(reader));
      case DELETE -> new Part(op, Delete.Request.read(reader));
      case SET_DATA -> new Part(op, SetData.Request.read(reader));
      case CHECK -> new Part(op, Check.Request.read(reader));
      case null, default -> throw JuteException.of("multi type", type, "1, 2, 5, 13, 15, 19 or 21");
    };
  }

  /**
   * Reads a create request inside a multi. A null ACL is rejected, as in Apache ZooKeeper, where
   * createTTL is the only operation of a multi that may have one.
   */
  private static Create.Request readCreate(JuteReader reader) {
    String path = reader.readStringOrMarker("path");
    byte @Nullable [] data = reader.readBuffer("data");
    List<Acl> acl = reader.readNullableList("acl", Acl.MIN_BYTES, Acl::read);
    if (acl == null) {
      throw JuteException.of("multi create acl count", -1, ">= 0");
    }
    return new Create.Request(path, data, acl, reader.readInt("flags"));
  }

  /**
   * Converts a create request to an operation of a multi. Inside a multi, any create operation with
   * the container flag creates a container znode. Outside a multi, only the createContainer opcode
   * does.
   */
  private static Part create(OpCode type, Create.Request create) {
    CreateMode mode = CreateMode.fromFlags(create.flags());
    if (mode == null || mode.isTtl()) {
      throw JuteException.of("multi create flags", create.flags(), "0..4");
    }
    return new Part(mode.isContainer() ? OpCode.CREATE_CONTAINER : type, create);
  }

  /**
   * Builds the multi operation for a createTTL request. If the request's flags do not select a TTL
   * mode, it becomes a plain create or a createContainer.
   */
  private static Part createTtl(CreateTtl.Request create) {
    CreateMode mode = CreateMode.fromFlags(create.flags());
    if (mode != null && mode.isTtl()) {
      return new Part(OpCode.CREATE_TTL, create);
    }
    OpCode type = mode != null && mode.isContainer() ? OpCode.CREATE_CONTAINER : OpCode.CREATE;
    return new Part(
        type, new Create.Request(create.path(), create.data(), create.acl(), create.flags()));
  }
}
