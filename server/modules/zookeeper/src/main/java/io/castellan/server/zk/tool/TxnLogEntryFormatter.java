package io.castellan.server.zk.tool;

import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.jute.JuteException;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import io.castellan.zk.protocol.txn.CheckVersionTxn;
import io.castellan.zk.protocol.txn.CloseSessionTxn;
import io.castellan.zk.protocol.txn.CreateContainerTxn;
import io.castellan.zk.protocol.txn.CreateSessionTxn;
import io.castellan.zk.protocol.txn.CreateTtlTxn;
import io.castellan.zk.protocol.txn.CreateTxn;
import io.castellan.zk.protocol.txn.DeleteTxn;
import io.castellan.zk.protocol.txn.ErrorTxn;
import io.castellan.zk.protocol.txn.MultiTxn;
import io.castellan.zk.protocol.txn.SetAclTxn;
import io.castellan.zk.protocol.txn.SetDataTxn;
import io.castellan.zk.protocol.txn.Txn;
import io.castellan.zk.protocol.txn.TxnHeader;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.text.DateFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Formats a logged transaction as one line, as Apache ZooKeeper's TxnLogToolkit does. */
final class TxnLogEntryFormatter {
  private final DateFormat dates =
      DateFormat.getDateTimeInstance(DateFormat.SHORT, DateFormat.LONG);

  /**
   * Formats a serialized transaction, including its header, as one line of text. The bytes may be
   * corrupt.
   */
  String of(byte[] txnBytes) {
    JuteReader reader = new JuteReader(Unpooled.wrappedBuffer(txnBytes), Integer.MAX_VALUE);
    try {
      TxnHeader header = TxnHeader.read(reader);
      String head =
          dates.format(header.timeMs())
              + " session 0x"
              + Long.toHexString(header.sessionId())
              + " cxid 0x"
              + Long.toHexString(header.cxid())
              + " zxid 0x"
              + Long.toHexString(header.zxid())
              + " "
              + opName(header.type())
              + " ";
      return head + body(header.type(), reader);
    } catch (JuteException e) {
      return "an entry of " + txnBytes.length + " bytes without a header: " + e.getMessage();
    }
  }

  private static String body(int type, JuteReader reader) {
    try {
      return text(Txn.read(type, reader));
    } catch (JuteException e) {
      return "cannot be read: " + e.getMessage();
    }
  }

  private static String text(Txn txn) {
    return switch (txn) {
      case CreateTxn t ->
          commas(t.path(), text(t.data()), lines(t.acl()), t.ephemeral(), t.parentCversion());
      case CreateContainerTxn t ->
          commas(t.path(), text(t.data()), lines(t.acl()), t.parentCversion());
      case CreateTtlTxn t ->
          commas(t.path(), text(t.data()), lines(t.acl()), t.parentCversion(), t.ttlMs());
      case SetDataTxn t -> commas(t.path(), text(t.data()), t.version());
      case DeleteTxn t -> quote(t.path());
      case SetAclTxn t -> {
        List<String> acl = t.acl().stream().map(TxnLogEntryFormatter::structure).toList();
        yield commas(quote(t.path()), vector(acl), t.version());
      }
      case CheckVersionTxn t -> commas(quote(t.path()), t.version());
      case CreateSessionTxn t -> Integer.toString(t.timeoutMs());
      case CloseSessionTxn t -> {
        List<String> paths = t.pathsToDelete();
        yield paths == null ? "" : vector(paths.stream().map(TxnLogEntryFormatter::quote).toList());
      }
      case ErrorTxn t -> Integer.toString(t.err());
      case MultiTxn t ->
          String.join(";", t.parts().stream().map(TxnLogEntryFormatter::text).toList());
      default -> throw new IllegalStateException("Unknown transaction type " + txn.getClass());
    };
  }

  private static String text(MultiTxn.Part part) {
    ByteBuf bytes = Unpooled.buffer();
    part.txn().write(new JuteWriter(bytes));
    return opName(part.type()) + ":" + bytes.toString(StandardCharsets.UTF_8);
  }

  private static String text(byte @Nullable [] data) {
    return data == null ? "" : new String(data, StandardCharsets.UTF_8);
  }

  private static String commas(Object... values) {
    return String.join(",", List.of(values).stream().map(Object::toString).toList());
  }

  /** Returns Apache ZooKeeper's name for an opcode, such as {@code createSession}. */
  private static String opName(int type) {
    OpCode op = OpCode.fromCode(type);
    return switch (op == null ? OpCode.NOTIFICATION : op) {
      case CREATE -> "create";
      case CREATE2 -> "create2";
      case CREATE_CONTAINER -> "createContainer";
      case CREATE_TTL -> "createTTL";
      case DELETE -> "delete";
      case DELETE_CONTAINER -> "deleteContainer";
      case SET_DATA -> "setData";
      case SET_ACL -> "setACL";
      case CHECK -> "check";
      case MULTI -> "multi";
      case RECONFIG -> "reconfig";
      case CREATE_SESSION -> "createSession";
      case CLOSE_SESSION -> "closeSession";
      case ERROR -> "error";
      default -> "unknown " + type;
    };
  }

  /**
   * Escapes a string and adds a leading apostrophe, as the {@code toString} of Apache ZooKeeper's
   * Jute records does.
   */
  private static String quote(String value) {
    StringBuilder text = new StringBuilder(value.length() + 1).append('\'');
    for (int i = 0; i < value.length(); i++) {
      char c = value.charAt(i);
      switch (c) {
        case '\0' -> text.append("%00");
        case '\n' -> text.append("%0A");
        case '\r' -> text.append("%0D");
        case ',' -> text.append("%2C");
        case '}' -> text.append("%7D");
        case '%' -> text.append("%25");
        default -> text.append(c);
      }
    }
    return text.toString();
  }

  /** Formats a list that is a field of a Jute record, as {@code v{a,b}}. */
  private static String vector(List<String> elements) {
    return "v{" + String.join(",", elements) + "}";
  }

  /** Formats an ACL entry that is nested in a Jute record, enclosed in {@code s{}}. */
  private static String structure(Acl acl) {
    return "s{" + fields(acl) + "}";
  }

  /** Formats a list of ACL entries in square brackets, with a newline after each entry. */
  private static String lines(List<Acl> acls) {
    return "[" + String.join(", ", acls.stream().map(acl -> fields(acl) + "\n").toList()) + "]";
  }

  private static String fields(Acl acl) {
    return acl.perms() + ",s{" + quote(acl.id().scheme()) + "," + quote(acl.id().id()) + "}";
  }
}
