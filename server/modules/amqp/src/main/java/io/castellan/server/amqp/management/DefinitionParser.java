package io.castellan.server.amqp.management;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.server.amqp.broker.Topology;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.Binding;
import io.castellan.server.amqp.definition.Definition.Exchange;
import io.castellan.server.amqp.definition.Definition.Limit;
import io.castellan.server.amqp.definition.Definition.Parameter;
import io.castellan.server.amqp.definition.Definition.Permission;
import io.castellan.server.amqp.definition.Definition.Policy;
import io.castellan.server.amqp.definition.Definition.TopicPermission;
import io.castellan.server.amqp.definition.Definition.User;
import io.castellan.server.amqp.definition.Definition.Vhost;
import io.castellan.server.amqp.definition.NamePattern;
import io.castellan.server.amqp.definition.Passwords;
import io.castellan.server.amqp.definition.QueueType;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads and checks definitions. The defaults are a PUT's; {@link DefinitionImporter} sets a file's.
 */
final class DefinitionParser {
  static final Set<String> VHOST_LIMITS = Set.of("max-connections", "max-queues");
  private static final Set<String> USER_LIMITS = Set.of("max-connections", "max-channels");
  private static final Set<String> TARGETS =
      Set.of("all", "exchanges", "queues", "classic_queues", "quorum_queues", "streams");

  private DefinitionParser() {}

  private static String name(JsonFields fields, String field) {
    String name = fields.name(field);
    if (name.isEmpty()) {
      throw ApiException.badRequest(field + " should not be empty");
    }
    return name;
  }

  static Vhost vhost(JsonFields fields, @Nullable Vhost current) {
    // RabbitMQ ignores the metadata in a PUT, but programs for release 0.3 rely on it.
    Function<String, JsonFields> source =
        field -> fields.has(field) ? fields : fields.object("metadata");
    String type =
        source
            .apply("default_queue_type")
            .text(
                "default_queue_type",
                fields.text("defaultqueuetype", current == null ? "" : current.defaultQueueType()));
    QueueType parsed = QueueType.parse(type);
    if (parsed == null && !type.isEmpty() && !type.equals("undefined")) {
      throw ApiException.badRequest(
          "default_queue_type should be classic, quorum or stream, actually was '" + type + "'");
    }
    return new Vhost(
        name(fields, "name"),
        source.apply("description").text("description", ""),
        source.apply("tags").tags("tags"),
        parsed == null ? "" : parsed.label(),
        fields.flag("tracing", current != null && current.tracing()),
        current != null && current.deletionProtected());
  }

  /**
   * Reads a user. Without a password or a hash, it has the password of {@code current}, or none.
   */
  static User user(JsonFields fields, @Nullable User current, String defaultHashing) {
    if (!fields.has("tags") && !fields.has("administrator")) {
      throw ApiException.badRequest("tags_not_present");
    } else if (fields.has("password") && fields.has("password_hash")) {
      throw ApiException.badRequest("both_password_and_password_hash_are_provided");
    }
    String name = name(fields, "name");
    List<String> tags =
        !fields.has("tags") && fields.flag("administrator", false)
            ? List.of("administrator")
            : fields.tags("tags");
    String hashing =
        fields.has("password") ? defaultHashing : fields.text("hashing_algorithm", defaultHashing);
    if (!Passwords.isKnown(hashing)) {
      throw ApiException.badRequest("hashing_algorithm " + hashing + " is not supported");
    } else if (fields.has("password")) {
      return new User(name, Passwords.hash(hashing, fields.text("password")), hashing, tags);
    } else if (!fields.has("password_hash") && current != null) {
      return new User(name, current.passwordHash(), current.hashing(), tags);
    }
    String hash = fields.text("password_hash", "");
    return new User(name, Base64.getEncoder().encodeToString(base64(hash)), hashing, tags);
  }

  /** Reads the limits, and the permissions by vhost, that a user's own entry may have. */
  static List<Definition> userRules(JsonFields fields) {
    String user = name(fields, "name");
    List<Definition> rules = new ArrayList<>(limits("", user, fields.object("limits")));
    JsonFields vhosts = fields.object("permissions");
    vhosts
        .json()
        .fieldNames()
        .forEachRemaining(vhost ->
            rules.add(permission(vhosts.object(vhost).with("vhost", vhost).with("user", user))));
    return rules;
  }

  static byte[] base64(String text) {
    try {
      return Base64.getDecoder().decode(text.replaceAll("\\s", ""));
    } catch (IllegalArgumentException e) {
      throw ApiException.badRequest(List.of("not_base64", text));
    }
  }

  static Permission permission(JsonFields fields) {
    fields.require("configure", "write", "read");
    return new Permission(
        name(fields, "vhost"),
        name(fields, "user"),
        regex(fields, "configure"),
        regex(fields, "write"),
        regex(fields, "read"));
  }

  static TopicPermission topicPermission(JsonFields fields) {
    fields.require("exchange", "write", "read");
    return new TopicPermission(
        name(fields, "vhost"),
        name(fields, "user"),
        fields.name("exchange"),
        regex(fields, "write"),
        regex(fields, "read"));
  }

  private static String regex(JsonFields fields, String field) {
    String regex = fields.text(field);
    if (!NamePattern.isValid(regex)) {
      throw ApiException.badRequest(List.of("invalid_regexp", regex));
    }
    return regex;
  }

  static Policy policy(JsonFields fields, boolean operator) {
    fields.require("pattern", "definition");
    String pattern = fields.text("pattern");
    String target = fields.text("apply-to", "all");
    if (!NamePattern.isValid(pattern)) {
      throw ApiException.invalid("pattern should be regular expression but is invalid: " + pattern);
    } else if (fields.has("priority") && !fields.get("priority").canConvertToInt()) {
      throw ApiException.invalid(
          "priority should be a number, actually was "
              + ManagementJson.erlang(fields.get("priority")));
    } else if (!TARGETS.contains(target)) {
      throw ApiException.invalid(
          "apply-to '"
              + target
              + "' unrecognised; should be one of: 'queues', 'classic_queues',  'quorum_queues', 'streams', 'exchanges', or 'all'");
    }
    PolicyKeys.check(fields.object("definition").json(), operator);
    return new Policy(
        name(fields, "vhost"),
        name(fields, "name"),
        operator,
        pattern,
        target,
        fields.get("priority").intValue(),
        fields.table("definition"));
  }

  /** Reads a limit of a vhost or of a user. The other name is empty. */
  static Limit limit(String vhost, String user, String name, JsonNode value) {
    String problem = null;
    if (!(user.isEmpty() ? VHOST_LIMITS : USER_LIMITS).contains(name)) {
      problem =
          "Unrecognised terms [{<<\"%s\">>,%s}] in %s"
              .formatted(
                  name, ManagementJson.erlang(value), user.isEmpty() ? "limits" : "user-limits");
    } else if (!ManagementJson.isLong(value)) {
      problem = name + " should be a number, actually was " + ManagementJson.erlang(value);
    }
    if (problem != null) {
      throw user.isEmpty() ? ApiException.invalid(problem) : ApiException.badRequest(problem);
    }
    return new Limit(vhost, user, name, value.longValue());
  }

  static List<Definition> limits(String vhost, String user, JsonFields limits) {
    return limits
        .json()
        .propertyStream()
        .<Definition>map(limit -> limit(vhost, user, limit.getKey(), limit.getValue()))
        .toList();
  }

  /** Reads a vhost's parameter, which is how RabbitMQ stores limits and operator policies. */
  static List<Definition> parameter(JsonFields fields) {
    String component = fields.require("value").text("component");
    return switch (component) {
      case DefinitionViews.LIMITS -> limits(name(fields, "vhost"), "", fields.object("value"));
      case DefinitionViews.OPERATOR_POLICY ->
          List.of(
              policy(
                  fields
                      .object("value")
                      .with("vhost", fields.text("vhost"))
                      .with("name", fields.text("name")),
                  true));
      case "federation", "federation-upstream", "federation-upstream-set" ->
          throw ApiException.invalid(
              "component " + component + " is not supported: Castellan has no federation");
      default -> throw ApiException.invalid("component " + component + " not found");
    };
  }

  static Parameter globalParameter(JsonFields fields) {
    String name = name(fields.require("value"), "name");
    if (name.equals(DefinitionViews.CLUSTER_NAME) && !fields.get("value").isTextual()) {
      throw ApiException.badRequest("cluster_name should be a string");
    }
    return new Parameter("", "", name, fields.get("value").toString());
  }

  static Exchange exchange(JsonFields fields) {
    String name = Topology.strip(JsonFields.shortString("exchange", fields.text("name")));
    String type = fields.text("type", "direct");
    if (!Exchange.TYPES.contains(type)) {
      throw ApiException.badRequest("invalid exchange type '" + type + "'");
    }
    return new Exchange(
        fields.text("vhost"),
        name,
        type,
        fields.flag("durable", false),
        fields.flag("auto_delete", false),
        fields.flag("internal", false),
        fields.table("arguments"));
  }

  /** Reads a PUT, in which a durable queue may have its type in a field. RabbitMQ ignores that. */
  static Topology.Declaration typedQueue(JsonFields fields) {
    Topology.Declaration queue = queue(fields);
    if (!queue.durable() || !fields.has("type") || queue.arguments().get("x-queue-type") != null) {
      return queue;
    }
    return new Topology.Declaration(
        queue.name(),
        true,
        false,
        queue.autoDelete(),
        queue.arguments().with("x-queue-type", FieldValue.of(fields.text("type"))));
  }

  static Topology.Declaration queue(JsonFields fields) {
    String name = Topology.strip(JsonFields.shortString("queue", fields.text("name")));
    if (name.isEmpty()) {
      throw ApiException.badRequest("name should not be empty");
    }
    FieldTable arguments = fields.table("arguments");
    // Some releases of RabbitMQ export this for a queue without the argument.
    if (fields.get("arguments").path("x-queue-type").asText().equals("undefined")) {
      arguments = arguments.without("x-queue-type");
    }
    return new Topology.Declaration(
        name, fields.flag("durable", false), false, fields.flag("auto_delete", false), arguments);
  }

  static Binding binding(JsonFields fields) {
    String type = fields.text("destination_type");
    if (!type.equals("queue") && !type.equals("exchange")) {
      throw ApiException.badRequest("destination_type should be queue or exchange");
    }
    String key = JsonFields.shortString("routing_key", fields.text("routing_key", ""));
    return new Binding(
        fields.text("vhost"),
        fields.name("source"),
        fields.name("destination"),
        type.equals("queue"),
        key,
        fields.table("arguments"));
  }
}
