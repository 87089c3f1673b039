package io.castellan.server.amqp.management;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.broker.TopicBridge;
import io.castellan.server.amqp.broker.Topology;
import io.castellan.server.amqp.broker.VhostAccess;
import io.castellan.server.amqp.definition.Arguments;
import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.Binding;
import io.castellan.server.amqp.definition.Definition.Exchange;
import io.castellan.server.amqp.definition.Definition.Parameter;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Definition.User;
import io.castellan.server.amqp.definition.Definition.Vhost;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.definition.QueueType;
import io.castellan.server.amqp.definition.ShardId;
import io.castellan.server.amqp.shovel.Shovels;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Imports a definitions file. It checks the whole file before it changes anything. As in RabbitMQ,
 * it replaces users, permissions and policies, and leaves existing queues and exchanges alone.
 */
final class DefinitionImporter {
  private static final Logger log = LoggerFactory.getLogger(DefinitionImporter.class);

  /** The changes in flight, which share their writes to the log. */
  private static final int WINDOW = 500;

  /** Lets one file at a time be in memory as a tree. */
  private static final Semaphore TURN = new Semaphore(1);

  private final AmqpBroker broker;
  private final Definitions definitions;
  private final JsonFields file;

  /** The vhost of all entries, or null if each names its own. */
  private final @Nullable String target;

  private final Map<Definition.Key, Definition> added = new HashMap<>();

  /** The queues that end with an MQTT connection. They are skipped, with their bindings. */
  private final Set<Definition.Key> skipped = new HashSet<>();

  /** Each phase depends on the earlier ones. */
  private final List<List<Supplier<CompletableFuture<?>>>> phases = new ArrayList<>();

  private DefinitionImporter(AmqpBroker broker, JsonFields file, @Nullable String target) {
    this.broker = broker;
    this.definitions = broker.definitions();
    this.file = file;
    this.target = target;
  }

  static ManagementResponse post(AmqpBroker broker, ManagementRequest request) {
    String vhost = request.has("vhost") ? request.vhost() : null;
    TURN.acquireUninterruptibly();
    try {
      run(broker, upload(request), vhost);
    } catch (StreamConstraintsException e) {
      throw ApiException.badRequest(
          "The definitions are too large for this node's heap, or nested too deeply. Import them in parts");
    } catch (IOException e) {
      throw ApiException.badJson("failed_to_parse_json", e);
    } catch (AmqpException e) {
      throw e.code() == ReplyCode.INTERNAL_ERROR ? e : ApiException.badRequest(e.detail());
    } finally {
      TURN.release();
    }
    log.info("Imported definitions user={}", request.caller().name());
    return ManagementResponse.noContent();
  }

  /** Returns the body, or the part "file" of a form. */
  private static byte[] upload(ManagementRequest request) {
    Matcher type =
        Pattern.compile("multipart/form-data.*boundary=\"?([^\";]+).*")
            .matcher(String.valueOf(request.header("Content-Type")));
    if (!type.matches()) {
      return request.bytes();
    }
    String form = new String(request.bytes(), ISO_8859_1);
    int part = form.indexOf(" name=\"file\"");
    int start = form.indexOf("\r\n\r\n", part);
    int end = form.indexOf("\r\n--" + type.group(1), start + 2);
    if (part < 0 || start < 0 || end < start + 4) {
      throw ApiException.badRequest("The form has no field named file");
    }
    return Arrays.copyOfRange(request.bytes(), start + 4, end);
  }

  static void run(AmqpBroker broker, byte[] text, @Nullable String target) throws IOException {
    JsonNode json = ManagementJson.parseLarge(text);
    if (!json.isObject()) {
      throw new IOException(json.isMissingNode() ? "it is empty" : "it is not a JSON object");
    }
    DefinitionImporter importer = new DefinitionImporter(broker, new JsonFields(json), target);
    importer.plan();
    importer.phases.forEach(DefinitionImporter::apply);
  }

  private static void apply(List<Supplier<CompletableFuture<?>>> phase) {
    Deque<CompletableFuture<?>> inFlight = new ArrayDeque<>();
    for (Supplier<CompletableFuture<?>> change : phase) {
      if (inFlight.size() == WINDOW) {
        BlockingWait.result(inFlight.remove());
      }
      inFlight.add(change.get());
    }
    inFlight.forEach(BlockingWait::result);
  }

  private void plan() {
    if (target == null) {
      phase("users", this::addUser);
      phase("vhosts", this::addVhost);
      phase("users", entry -> DefinitionParser.userRules(entry).forEach(this::put));
      phase("permissions", entry -> put(DefinitionParser.permission(entry)));
      phase("topic_permissions", entry -> put(DefinitionParser.topicPermission(entry)));
      phase("global_parameters", this::addGlobal);
    }
    phase("policies", entry -> put(DefinitionParser.policy(entry, false)));
    phase("exchanges", this::addExchange);
    phase("queues", this::addQueue);
    phase("bindings", this::addBinding);
    // Last, because a limit on queues may be below their number.
    phase("parameters", this::addParameter);
  }

  private void phase(String list, Consumer<JsonFields> planner) {
    phases.add(new ArrayList<>());
    for (JsonFields entry : file.objects(list)) {
      try {
        planner.accept(target == null ? entry : entry.with("vhost", target));
      } catch (AmqpException e) {
        throw ApiException.badRequest(e.detail());
      } catch (ApiException e) {
        String name =
            entry.get("name").asText(entry.get("source").asText(entry.get("user").asText()));
        throw ApiException.badRequest(
            e.getMessage() + " (in " + list + (name.isEmpty() ? ")" : ", '" + name + "')"));
      }
    }
  }

  private void step(Supplier<CompletableFuture<?>> change) {
    phases.get(phases.size() - 1).add(change);
  }

  private @Nullable Definition find(Definition.Key key) {
    return added.getOrDefault(key, definitions.get(key));
  }

  private void checkVhost(String vhost) {
    if (find(Vhost.named(vhost).key()) == null) {
      throw new AmqpException(
          ReplyCode.NOT_FOUND,
          "Please create virtual host \"" + vhost + "\" prior to importing definitions.");
    }
  }

  private void put(Definition definition) {
    if (!definition.vhost().isEmpty()) {
      checkVhost(definition.vhost());
    }
    if (!definition.user().isEmpty() && find(User.key(definition.user())) == null) {
      throw ApiException.badRequest("no user '" + definition.user() + "'");
    }
    if (!definition.equals(find(definition.key()))) {
      added.put(definition.key(), definition);
      step(() -> broker.catalog().submit(new Change.Put(definition)));
    }
  }

  private void addUser(JsonFields entry) {
    JsonFields tagged =
        entry.has("tags") || entry.has("administrator") ? entry : entry.with("tags", "");
    // Before 3.6, every hash was MD5, and an export did not say so.
    String version = file.get("rabbitmq_version").asText(file.get("rabbit_version").asText());
    if (version.matches("3\\.[0-5]\\..*")) {
      tagged = tagged.withDefault("hashing_algorithm", "rabbit_password_hashing_md5");
    }
    putWithLimits(
        DefinitionParser.user(tagged, null, broker.config().passwordHashing()), List.of());
  }

  /** The metadata wins over the fields beside it, and is the only place for the queue type. */
  private void addVhost(JsonFields entry) {
    JsonFields metadata = entry.object("metadata");
    JsonFields merged =
        entry
            .with("description", metadata.text("description", entry.text("description", "")))
            .with("tags", String.join(",", (metadata.has("tags") ? metadata : entry).tags("tags")))
            .with("default_queue_type", metadata.text("default_queue_type", ""));
    Vhost vhost = DefinitionParser.vhost(merged, definitions.vhost(entry.text("name")));
    vhost =
        vhost.withProtection(metadata.flag("protected_from_deletion", vhost.deletionProtected()));
    if (entry.has("default_queue_type") && !metadata.has("default_queue_type")) {
      log.warn(
          "Ignored a vhost's default_queue_type, as RabbitMQ does. Move it into metadata vhost={}",
          vhost.name());
    }
    putWithLimits(
        vhost,
        entry.get("limits").isObject()
            ? DefinitionParser.limits(vhost.name(), "", entry.object("limits"))
            : List.of());
  }

  private void putWithLimits(Definition owner, List<Definition> limits) {
    added.put(owner.key(), owner);
    step(() ->
        broker
            .catalog()
            .submit(new Change.Put(owner))
            .thenCompose(_ ->
                CompletableFuture.allOf(
                    limits.stream()
                        .map(limit -> broker.catalog().submit(new Change.Put(limit)))
                        .toArray(CompletableFuture<?>[]::new))));
  }

  private void addParameter(JsonFields entry) {
    if (entry.text("component").equals(Shovels.COMPONENT)) {
      put(ShovelParameters.parse(broker, entry, null));
      return;
    }
    DefinitionParser.parameter(entry).forEach(this::put);
    if (entry.text("component").equals(DefinitionViews.LIMITS)) {
      // The value replaces all of the vhost's limits.
      for (String name : DefinitionParser.VHOST_LIMITS) {
        Definition.Key key = Definition.Limit.key(entry.text("vhost"), "", name);
        if (!entry.object("value").has(name) && definitions.get(key) != null) {
          step(() -> broker.catalog().submit(new Change.Delete(key)));
        }
      }
    }
  }

  private void addGlobal(JsonFields entry) {
    Parameter parameter = DefinitionParser.globalParameter(entry);
    if (!List.of(Parameter.CLUSTER_ID, BootDefinitions.HASH).contains(parameter.name())) {
      put(parameter);
    }
  }

  static boolean isBuiltIn(String name) {
    return name.isEmpty() || name.startsWith("amq.");
  }

  private void addExchange(JsonFields entry) {
    if (isBuiltIn(entry.text("name"))) {
      return;
    }
    Exchange exchange = DefinitionParser.exchange(entry.withDefault("durable", "true"));
    checkVhost(exchange.vhost());
    if (find(exchange.key()) == null) {
      Arguments.check(exchange);
      added.put(exchange.key(), exchange);
      step(() ->
          broker.call(
              worker -> worker.topology().declareExchange(access(exchange.vhost()), exchange)));
    }
  }

  private void addQueue(JsonFields entry) {
    String vhost = entry.text("vhost");
    if (entry
        .get("arguments")
        .path("x-queue-type")
        .asText(entry.get("type").asText())
        .equals("rabbit_mqtt_qos0_queue")) {
      skipped.add(Queue.key(vhost, entry.text("name")));
      return;
    }
    Topology.Declaration declaration = DefinitionParser.queue(entry.withDefault("durable", "true"));
    checkVhost(vhost);
    if (!isBuiltIn(declaration.name()) && find(Queue.key(vhost, declaration.name())) == null) {
      QueueType type =
          Topology.type(
              broker.config(), vhost, (Vhost) find(Vhost.named(vhost).key()), declaration);
      if (type != QueueType.CLASSIC && (!declaration.durable() || declaration.autoDelete())) {
        log.warn(
            "Skipped a {} queue, as RabbitMQ does. Make it durable and not auto_delete vhost={} queue={}",
            type.label(),
            vhost,
            declaration.name());
        return;
      } else if (entry.has("type") && QueueType.parse(entry.get("type").asText()) != type) {
        log.warn(
            "Ignored a queue's type, as RabbitMQ does. Set x-queue-type in its arguments vhost={} queue={}",
            vhost,
            declaration.name());
      }
      Queue queue =
          new Queue(
              vhost,
              declaration.name(),
              0,
              type,
              declaration.durable(),
              declaration.autoDelete(),
              "",
              declaration.arguments(),
              ShardId.NONE);
      Arguments.check(queue);
      // The file's order decides which queue creates a topic, and which finds it.
      boolean namesTopic = queue.arguments().get(TopicBridge.TOPIC_ARGUMENT) != null;
      if (namesTopic) {
        phases.add(new ArrayList<>());
      }
      List<Long> offsets = entry.offsets("feed_offsets");
      added.put(queue.key(), queue);
      step(() ->
          broker.call(
              worker -> worker.topology().declareQueue(access(vhost), declaration, null, offsets)));
      if (namesTopic) {
        phases.add(new ArrayList<>());
      }
    }
  }

  private void addBinding(JsonFields entry) {
    Binding binding = DefinitionParser.binding(entry);
    String vhost = binding.vhost();
    checkVhost(vhost);
    if (binding.source().isEmpty()
        || skipped.contains(binding.destinationKey())
        || (binding.toQueue() && isBuiltIn(binding.destination()))
        || definitions.get(binding.key()) != null) {
      return;
    }
    for (Definition.Key end : List.of(binding.sourceKey(), binding.destinationKey())) {
      String name = end.names().get(1);
      // A new vhost's own exchanges do not exist yet.
      if (find(end) == null && !(isBuiltIn(name) && definitions.vhost(vhost) == null)) {
        throw Topology.notFound(end.kind(), vhost, name);
      }
    }
    if (find(binding.sourceKey()) instanceof Exchange source) {
      Arguments.check(binding, source);
    }
    step(() -> broker.call(worker -> worker.topology().bind(access(vhost), binding, true, null)));
  }

  private VhostAccess access(String vhost) {
    return VhostAccess.internal(definitions, vhost);
  }
}
