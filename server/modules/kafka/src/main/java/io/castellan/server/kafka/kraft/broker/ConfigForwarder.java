package io.castellan.server.kafka.kraft.broker;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.AlterConfigs;
import io.castellan.kafka.protocol.message.IncrementalAlterConfigs;
import io.castellan.server.kafka.network.KafkaApiHandlerBinding;
import io.castellan.server.kafka.network.KafkaApiHandlerRegistry;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Forwards AlterConfigs and IncrementalAlterConfigs. Log levels are this process's own, and only a
 * broker can validate its config, so those resources go to the local handlers first.
 */
final class ConfigForwarder {
  private static final byte BROKER = 4;
  private static final byte BROKER_LOGGER = 8;

  private final Forwarder forwarder;
  private final KafkaApiHandlerBinding<?, ?> localAlter;
  private final KafkaApiHandlerBinding<?, ?> localIncremental;

  /** Takes the local handlers from the registry, where they must not have been replaced yet. */
  ConfigForwarder(Forwarder forwarder, KafkaApiHandlerRegistry registry) {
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
                responder.send(new AlterConfigs.Response(response.throttleTimeMs(), results));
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
                          .filter(
                              r ->
                                  r.resourceType() != BROKER_LOGGER
                                      && (r.resourceType() != BROKER
                                          || !refused.contains(r.resourceName())))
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
                        responder.send(
                            new IncrementalAlterConfigs.Response(
                                response.throttleTimeMs(), results));
                      });
                }));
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
