package io.castellan.server.zkclient;

import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.Check;
import io.castellan.zk.protocol.message.Create;
import io.castellan.zk.protocol.message.Delete;
import io.castellan.zk.protocol.message.Multi;
import io.castellan.zk.protocol.message.MultiResult;
import io.castellan.zk.protocol.message.SetData;
import java.util.ArrayList;
import java.util.List;

/**
 * Translates paths between a client's chroot and the full tree.
 *
 * @param prefix the chroot path; empty, or starting but not ending with a slash
 */
record Chroot(String prefix) {

  String absolute(String path) {
    return prefix.isEmpty() ? path : path.equals("/") ? prefix : prefix + path;
  }

  String relative(String absolute) {
    if (prefix.isEmpty() || !absolute.startsWith(prefix)) {
      return absolute;
    }
    return absolute.length() == prefix.length() ? "/" : absolute.substring(prefix.length());
  }

  /** Returns the chroot's ancestors and the chroot itself, outermost first. */
  List<String> prefixes() {
    List<String> prefixes = new ArrayList<>();
    for (int slash = prefix.indexOf('/', 1); slash > 0; slash = prefix.indexOf('/', slash + 1)) {
      prefixes.add(prefix.substring(0, slash));
    }
    if (!prefix.isEmpty()) {
      prefixes.add(prefix);
    }
    return prefixes;
  }

  /**
   * Converts one operation of a multi to its protocol record, and prefixes its path with the
   * chroot.
   */
  Multi.Part toMultiPart(ZkMultiOperation write) {
    String path = absolute(write.path());
    return switch (write) {
      case ZkMultiOperation.CreateNode create ->
          new Multi.Part(
              OpCode.CREATE,
              new Create.Request(path, create.data(), create.acl(), create.mode().flags()));
      case ZkMultiOperation.SetNode set ->
          new Multi.Part(OpCode.SET_DATA, new SetData.Request(path, set.data(), set.version()));
      case ZkMultiOperation.DeleteNode delete ->
          new Multi.Part(OpCode.DELETE, new Delete.Request(path, delete.version()));
      case ZkMultiOperation.CheckVersion check ->
          new Multi.Part(OpCode.CHECK, new Check.Request(path, check.version()));
    };
  }

  Create.Response readCreateResponse(JuteReader reader) {
    return relative(Create.Response.read(reader));
  }

  Multi.Response readMultiResponse(JuteReader reader) {
    Multi.Response response = Multi.Response.read(reader);
    if (prefix.isEmpty()) {
      return response;
    }
    List<MultiResult> results = new ArrayList<>(response.results().size());
    for (MultiResult result : response.results()) {
      results.add(result instanceof Create.Response create ? relative(create) : result);
    }
    return new Multi.Response(results);
  }

  private Create.Response relative(Create.Response response) {
    return new Create.Response(relative(response.path()));
  }
}
