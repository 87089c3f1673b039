package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ZkReadRequestHandler;
import io.castellan.server.zk.request.ZkResponseBody;
import io.castellan.server.zk.request.ZkServerCnxn;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.GetEphemerals;
import java.util.List;

/**
 * Handles getEphemerals (103), which returns the session's ephemeral znodes whose paths start with
 * a prefix.
 */
final class GetEphemeralsHandler implements ZkReadRequestHandler<GetEphemerals.Request> {
  @Override
  public GetEphemerals.Request decode(JuteReader reader) {
    return GetEphemerals.Request.read(reader);
  }

  @Override
  public String shortName() {
    return "GETE";
  }

  @Override
  public ZkResponseBody handle(GetEphemerals.Request request, ZkServerCnxn client) {
    String prefix = request.prefixPath();
    boolean all = prefix == null || prefix.isBlank() || prefix.equals("/");
    List<String> paths =
        client.ephemerals().stream().filter(path -> all || path.startsWith(prefix)).toList();
    return writer -> writer.writeStrings(paths);
  }
}
