package io.castellan.server.schemas.registry.api;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.server.http.HttpTarget;
import io.castellan.server.schemas.SchemaLimits;
import io.castellan.server.schemas.registry.api.RegistryUser.Operation;
import io.castellan.server.schemas.registry.core.Configs;
import io.castellan.server.schemas.registry.core.Contexts;
import io.castellan.server.schemas.registry.core.RegistryException;
import io.castellan.server.schemas.registry.core.RegistryJson;
import io.castellan.server.schemas.registry.core.RegistryState;
import io.castellan.server.schemas.registry.core.Version;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A request, with the state that it is to be decided on. */
final class RegistryRequest {
  private static final Pattern TOPIC_SUFFIX = Pattern.compile("(?<=.)-(key|value)$");

  final RegistryState state;

  /** The context that the path starts with, as a prefix of subjects. */
  final String context;

  final List<String> path;
  private final boolean inContext;
  private final RegistryUser caller;
  private final Map<String, List<String>> query;
  private final byte[] body;

  RegistryRequest(RegistryState state, RegistryUser caller, String target, byte[] body) {
    this.state = state;
    this.caller = caller;
    this.body = body;
    List<String> segments;
    try {
      HttpTarget parsed = HttpTarget.parse(target);
      query = parsed.query();
      segments = parsed.nonEmptySegments();
    } catch (IllegalArgumentException e) {
      throw badRequest("The URL is malformed");
    }
    inContext = segments.size() > 2 && segments.get(0).equals("contexts");
    context = inContext ? Contexts.prefix(segments.get(1)) : "";
    path = inContext ? segments.subList(2, segments.size()) : segments;
  }

  /**
   * Returns the subject at a place in the path, or the one whose alias that is, once authorized.
   */
  String subject(int index, Operation operation) {
    String subject = new Configs(state).resolveAlias(Contexts.qualify(context, path.get(index)));
    require(operation, subject);
    return subject;
  }

  /**
   * Finds a version of the subject in the path. A subject that names no context is also looked up
   * in the other contexts, for clients that know of none.
   *
   * @param find throws {@link RegistryException} if a subject lacks the version
   */
  Version findInContexts(Function<String, Version> find) {
    String subject = subject(1, Operation.DESCRIBE);
    try {
      return find.apply(subject);
    } catch (RegistryException missing) {
      if (missing.status() != 404 || inContext || !Contexts.of(path.get(1)).isEmpty()) {
        throw missing;
      }
      return state.contexts().stream()
          .map(other -> other + subject)
          .filter(other ->
              !state.versions(other).isEmpty() && caller.may(Operation.DESCRIBE, topicOf(other)))
          .flatMap(other -> tryFind(find, other))
          // A consumer must get the same schema back for this id and subject.
          .filter(version ->
              state.contextOf(subject, version.id()).equals(Contexts.of(version.subject())))
          .findFirst()
          .orElseThrow(() -> missing);
    }
  }

  private static Stream<Version> tryFind(Function<String, Version> find, String subject) {
    try {
      return Stream.of(find.apply(subject));
    } catch (RegistryException missing) {
      return Stream.empty();
    }
  }

  /** Returns the subject or the context whose config or mode the path names. */
  String scope() {
    return Contexts.qualify(context, path.size() > 1 ? path.get(1) : "");
  }

  /** Returns the version at a place in the path, or -1 for the latest. */
  int version(int index) {
    String text = path.get(index);
    if (text.equalsIgnoreCase("latest") || text.equals("-1")) {
      return -1;
    } else if (text.matches("\\d{1,10}")
        && Long.parseLong(text) > 0
        && Long.parseLong(text) <= Integer.MAX_VALUE) {
      return Integer.parseInt(text);
    }
    throw new RegistryException(
        RegistryException.INVALID_VERSION,
        "The specified version '%s' is not a valid version id. Allowed values are between [1, 2^31-1] and the string \"latest\""
            .formatted(text));
  }

  boolean mayRead(Version version) {
    return caller.may(Operation.DESCRIBE, topicOf(version.subject()));
  }

  /** Requires a right on a subject's topic, or for a context on the cluster. */
  void require(Operation operation, String scope) {
    String topic = Contexts.isContext(scope) ? null : topicOf(scope);
    if (!caller.may(operation, topic)) {
      throw new RegistryException(
          RegistryException.FORBIDDEN,
          "%s is denied this operation%s. It needs %s on %s"
              .formatted(
                  caller.name(),
                  topic == null ? "" : " on subject " + scope,
                  operation,
                  topic == null ? "the cluster" : "topic " + topic));
    }
  }

  /** Kafka's ACLs have no resource type for subjects, so a subject counts as its topic. */
  private static String topicOf(String subject) {
    return TOPIC_SUFFIX.matcher(subject).replaceFirst("");
  }

  List<String> parameters(String name) {
    return query.getOrDefault(name, List.of());
  }

  @Nullable String parameter(String name) {
    return parameters(name).isEmpty() ? null : parameters(name).get(0);
  }

  boolean flag(String name) {
    return Boolean.parseBoolean(parameter(name));
  }

  /** Returns whether {@code deleted} and {@code deletedOnly} select a version. */
  boolean selects(Version version) {
    return flag("deletedOnly") ? version.deleted() : flag("deleted") || !version.deleted();
  }

  /** Returns the items that {@code offset} and {@code limit} select. */
  <T> List<T> page(Stream<T> items) {
    int limit = number("limit");
    return items
        .skip(Math.max(0, number("offset")))
        .limit(limit > 0 ? limit : Long.MAX_VALUE)
        .toList();
  }

  private int number(String name) {
    try {
      return Integer.parseInt(Objects.requireNonNullElse(parameter(name), "0"));
    } catch (NumberFormatException e) {
      throw badRequest("The parameter " + name + " must be an integer");
    }
  }

  ObjectNode body() {
    try {
      return RegistryJson.parse(body);
    } catch (IllegalArgumentException e) {
      throw badRequest(
          "The request body is invalid: "
              + SchemaLimits.abbreviate(String.valueOf(e.getMessage())));
    }
  }

  private static RegistryException badRequest(String message) {
    return new RegistryException(RegistryException.BAD_REQUEST, message);
  }
}
