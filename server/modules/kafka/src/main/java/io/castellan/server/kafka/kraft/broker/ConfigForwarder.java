package io.castellan.server.kafka.kraft.broker;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.AlterConfigs;
import io.castellan.kafka.protocol.message.IncrementalAlterConfigs;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConfigTable;
import io.castellan.server.config.CordonSettings;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.config.dynamic.StoredBrokerConfig;
import io.castellan.server.kafka.admin.InvalidAdminRequestException;
import io.castellan.server.kafka.admin.TopicConfigValidator;
import io.castellan.server.kafka.admin.TopicConfigValidator.AlterOp;
import io.castellan.server.kafka.handler.config.CordonUpdate;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.network.KafkaApiHandlerBinding;
import io.castellan.server.kafka.network.KafkaApiHandlerRegistry;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafkaclient.admin.ConfigCalls;
import io.castellan.server.kafkaclient.admin.ConfigTarget;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Forwards AlterConfigs and IncrementalAlterConfigs. Log levels are this process's own, and only a
 * broker can validate its config, so those resources go to the local handlers first. Only it knows
 * the {@linkplain StoredBrokerConfig form to store}, too.
 */
final class ConfigForwarder {
  private static final byte BROKER = ConfigTarget.Type.BROKER.code();
  private static final byte BROKER_LOGGER = 8;

  private final EnvelopeForwarder forwarder;
  private final BrokerConfig config;
  private final MetadataCache cache;
  private final KafkaApiHandlerBinding<?, ?> localAlter;
  private final KafkaApiHandlerBinding<?, ?> localIncremental;

  /** Takes the local handlers from the registry, where they must not have been replaced yet. */
  ConfigForwarder(
      EnvelopeForwarder forwarder,
      KafkaApiHandlerRegistry registry,
      BrokerConfig config,
      MetadataCache cache) {
    this.config = config;
    this.cache = cache;
    this.forwarder = forwarder;
    this.localAlter = requireNonNull(registry.find(ApiKey.ALTER_CONFIGS)).binding();
    this.localIncremental =
        requireNonNull(registry.find(ApiKey.INCREMENTAL_ALTER_CONFIGS)).binding();
  }

  void serve(KafkaApiHandlerRegistry registry) {
    registry.replace(AlterConfigs.Request.class, this::alter);
    registry.replace(IncrementalAlterConfigs.Request.class, this::alterIncrementally);
  }

  private void alter(
      RequestContext context,
      AlterConfigs.Request request,
      KafkaRequestResponder<AlterConfigs.Response> responder) {
    List<AlterConfigs.Request.Resource> brokers =
        request.resources().stream().filter(r -> r.resourceType() == BROKER).toList();
    localAlter.call(
        context,
        new AlterConfigs.Request(brokers, true),
        checked -> {
          List<AlterConfigs.Response.ResourceResponse> results =
              new ArrayList<>(((AlterConfigs.Response) requireNonNull(checked)).responses());
          results.removeIf(result -> result.errorCode() == ErrorCode.NONE.code());
          Set<String> refused =
              results.stream().map(result -> result.resourceName()).collect(Collectors.toSet());
          List<AlterConfigs.Request.Resource> rest =
              request.resources().stream()
                  .filter(r -> r.resourceType() != BROKER || !refused.contains(r.resourceName()))
                  .map(r -> r.resourceType() == BROKER ? toStoredForm(r) : r)
                  .toList();
          if (rest.isEmpty()) {
            responder.send(new AlterConfigs.Response(0, results));
            return;
          }
          forwarder.forward(
              ForwardedApi.ALTER_CONFIGS,
              context,
              new AlterConfigs.Request(rest, request.validateOnly()),
              response -> {
                results.addAll(0, response.responses());
                whenInEffect(
                    rest.stream().flatMap(r -> r.configs().stream()).map(c -> c.name()),
                    () ->
                        responder.send(
                            new AlterConfigs.Response(response.throttleTimeMs(), results)));
              });
        });
  }

  private void alterIncrementally(
      RequestContext context,
      IncrementalAlterConfigs.Request request,
      KafkaRequestResponder<IncrementalAlterConfigs.Response> responder) {
    callLocal(
        context,
        request,
        BROKER_LOGGER,
        request.validateOnly(),
        loggers ->
            callLocal(
                context,
                request,
                BROKER,
                true,
                brokers -> {
                  var results = new ArrayList<>(brokers);
                  results.removeIf(result -> result.errorCode() == ErrorCode.NONE.code());
                  Set<String> refused =
                      results.stream()
                          .map(result -> result.resourceName())
                          .collect(Collectors.toSet());
                  results.addAll(loggers);
                  var rest =
                      request.resources().stream()
                          .filter(r ->
                              r.resourceType() != BROKER_LOGGER
                                  && (r.resourceType() != BROKER
                                      || !refused.contains(r.resourceName())))
                          .map(r -> r.resourceType() == BROKER ? toStoredForm(r) : r)
                          .toList();
                  if (rest.isEmpty()) {
                    responder.send(new IncrementalAlterConfigs.Response(0, results));
                    return;
                  }
                  forwarder.forward(
                      ForwardedApi.INCREMENTAL_ALTER_CONFIGS,
                      context,
                      new IncrementalAlterConfigs.Request(rest, request.validateOnly()),
                      response -> {
                        results.addAll(0, response.responses());
                        whenInEffect(
                            rest.stream().flatMap(r -> r.configs().stream()).map(c -> c.name()),
                            () ->
                                responder.send(
                                    new IncrementalAlterConfigs.Response(
                                        response.throttleTimeMs(), results)));
                      });
                }));
  }

  private void whenInEffect(Stream<String> keys, Runnable respond) {
    if (keys.anyMatch(CordonSettings.KEY::equals)) {
      CordonUpdate.whenPublished(cache, config, respond);
    } else {
      respond.run();
    }
  }

  private Map<String, String> storedConfig(String broker) {
    return cache.image().brokerConfig(broker);
  }

  private AlterConfigs.Request.Resource toStoredForm(AlterConfigs.Request.Resource valid) {
    Map<String, String> after = new TreeMap<>();
    valid.configs().forEach(entry -> after.put(entry.name(), requireNonNull(entry.value())));
    return new AlterConfigs.Request.Resource(
        BROKER,
        valid.resourceName(),
        StoredBrokerConfig.stored(
                config, cache.image().isKafka4(), storedConfig(valid.resourceName()), after)
            .entrySet()
            .stream()
            .map(
                entry -> new AlterConfigs.Request.AlterableConfig(entry.getKey(), entry.getValue()))
            .toList());
  }

  /** Replaces the operations whose result is not the form to store, and keeps the others. */
  private IncrementalAlterConfigs.Request.AlterConfigsResource toStoredForm(
      IncrementalAlterConfigs.Request.AlterConfigsResource valid) {
    Map<String, String> before = storedConfig(valid.resourceName());
    Map<String, String> literal = new TreeMap<>(before);
    Map<String, String> after = StoredBrokerConfig.requested(before);
    Map<String, IncrementalAlterConfigs.Request.AlterableConfig> operations = new TreeMap<>();
    for (var operation : valid.configs()) {
      operations.put(operation.name(), operation);
      apply(operation, literal);
      apply(operation, after);
    }
    Map<String, String> stored =
        StoredBrokerConfig.stored(config, cache.image().isKafka4(), before, after);
    // Castellan's controller drops a prefixed key if the request has only the plain one.
    literal
        .keySet()
        .removeIf(key -> key.startsWith(StoredBrokerConfig.PREFIX) && stored.containsKey(key));
    ConfigCalls.operations(
            BrokerStore.edits(ConfigEntity.broker(valid.resourceName()), literal, stored))
        .forEach(operation -> operations.put(operation.name(), operation));
    return new IncrementalAlterConfigs.Request.AlterConfigsResource(
        BROKER, valid.resourceName(), List.copyOf(operations.values()));
  }

  private static void apply(
      IncrementalAlterConfigs.Request.AlterableConfig operation, Map<String, String> entries) {
    try {
      TopicConfigValidator.alter(
          ConfigTable.broker(),
          entries,
          operation.name(),
          requireNonNull(AlterOp.fromCode(operation.configOperation())),
          Objects.requireNonNullElse(operation.value(), ""),
          true);
    } catch (InvalidAdminRequestException e) {
      throw new IllegalStateException("The local handler has accepted this operation", e);
    }
  }

  private void callLocal(
      RequestContext context,
      IncrementalAlterConfigs.Request request,
      byte type,
      boolean validateOnly,
      Consumer<List<IncrementalAlterConfigs.Response.AlterConfigsResourceResponse>> done) {
    localIncremental.call(
        context,
        new IncrementalAlterConfigs.Request(
            request.resources().stream().filter(r -> r.resourceType() == type).toList(),
            validateOnly),
        response ->
            done.accept(((IncrementalAlterConfigs.Response) requireNonNull(response)).responses()));
  }
}
