package io.castellan.server.schemas.registry.api;

import io.castellan.server.schemas.registry.api.Caller.Operation;
import io.castellan.server.schemas.registry.core.Change;
import io.castellan.server.schemas.registry.core.Configs;
import io.castellan.server.schemas.registry.core.Contexts;
import io.castellan.server.schemas.registry.core.Json;
import io.castellan.server.schemas.registry.core.Modes;
import io.castellan.server.schemas.registry.core.Proposal;

/** The routes of configs and modes. Every client may read those of a context. */
final class SettingRoutes {
  private SettingRoutes() {}

  static Reply config(Request request) {
    Configs configs = new Configs(request.state);
    String scope = toRead(request);
    return Reply.of(
        request.flag("defaultToGlobal") ? configs.effective(scope) : configs.own(scope));
  }

  static Change<Reply> updateConfig(Request request) {
    return new Configs(request.state).update(toSet(request), request.body()).map(Reply::of);
  }

  static Change<Reply> deleteConfig(Request request) {
    return new Configs(request.state).delete(toChange(request)).map(Reply::of);
  }

  static Reply mode(Request request) {
    Modes modes = new Modes(request.state);
    String scope = toRead(request);
    return reply(request.flag("defaultToGlobal") ? modes.effective(scope) : modes.own(scope));
  }

  static Change<Reply> updateMode(Request request) {
    String scope = toSet(request);
    String mode = request.body().path("mode").asText();
    return new Modes(request.state)
        .update(scope, mode, request.flag("force"))
        .map(SettingRoutes::reply);
  }

  static Change<Reply> deleteMode(Request request) {
    return new Modes(request.state).delete(toChange(request)).map(SettingRoutes::reply);
  }

  private static Reply reply(String mode) {
    return Reply.of(Json.object().put("mode", mode));
  }

  private static String toRead(Request request) {
    if (!Contexts.isContext(request.scope())) {
      request.require(Operation.DESCRIBE, request.scope());
    }
    return request.scope();
  }

  private static String toChange(Request request) {
    request.require(Operation.ALTER_CONFIGS, request.scope());
    return request.scope();
  }

  private static String toSet(Request request) {
    if (!Contexts.isContext(request.scope())) {
      Proposal.requireValidSubject(request.scope());
    }
    return toChange(request);
  }
}
