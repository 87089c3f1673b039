package io.castellan.server.console.client;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.server.console.common.ResponseTooLargeException;
import io.castellan.server.console.common.WebConsoleException;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.kafkaclient.BrokerResponseCallback;
import io.castellan.server.metrics.CastellanVersion;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The console's connection to one broker, which chooses the version of each request from the
 * broker's ApiVersions response. Thread-safe.
 */
final class NegotiatingBrokerConnection implements AutoCloseable {
  private static final String SOFTWARE_NAME = "castellan-console";

  /** The first ApiVersions version in which a client states its software (KIP-511). */
  static final int API_VERSIONS_WITH_SOFTWARE = 3;

  private final BrokerClient client;

  /**
   * The broker's supported API versions. Reset to null on disconnect, because the broker may
   * restart with a different release.
   */
  private volatile ApiVersions.@Nullable Response supported;

  NegotiatingBrokerConnection(BrokerClient client) {
    this.client = client;
    client.setDisconnectListener(() -> supported = null);
  }

  /**
   * Sends a request. The result fails with a {@link WebConsoleException} if there is no response.
   */
  <R extends Record, T> CompletableFuture<T> send(UnsentKafkaApiCall<R, T> call) {
    return supportedVersions()
        .thenCompose(
            versions -> {
              int version = choose(versions, call.api(), call.minVersion(), call.maxVersion());
              if (version < 0) {
                throw new WebConsoleException(
                    501,
                    "The broker at "
                        + client.peer()
                        + " does not support the "
                        + call.api().displayName()
                        + " request that this needs.");
              }
              return send(
                  call.api(),
                  version,
                  call.request().apply(version),
                  call.responseType(),
                  call.convert());
            });
  }

  private CompletableFuture<ApiVersions.Response> supportedVersions() {
    ApiVersions.Response known = supported;
    if (known != null) {
      return CompletableFuture.completedFuture(known);
    }
    return sendApiVersions(0)
        .thenApply(
            versions -> {
              int version =
                  choose(
                      versions,
                      ApiKey.API_VERSIONS,
                      API_VERSIONS_WITH_SOFTWARE,
                      API_VERSIONS_WITH_SOFTWARE);
              if (version >= 0) {
                // This second ApiVersions request only reports the client software name and version
                // to the broker.
                sendApiVersions(version);
              }
              supported = versions;
              return versions;
            });
  }

  static ApiVersions.Request apiVersionsRequest() {
    String softwareVersion =
        CastellanVersion.TEXT.isEmpty()
            ? "unknown"
            : CastellanVersion.TEXT.replaceAll("[^A-Za-z0-9.]+", "-");
    return new ApiVersions.Request(SOFTWARE_NAME, softwareVersion, null, -1);
  }

  private CompletableFuture<ApiVersions.Response> sendApiVersions(int version) {
    return send(
        ApiKey.API_VERSIONS,
        version,
        apiVersionsRequest(),
        ApiVersions.Response.class,
        Function.identity());
  }

  /** Returns the highest version in the range that the broker supports, or -1. */
  private static int choose(ApiVersions.Response supported, ApiKey api, int min, int max) {
    for (ApiVersions.Response.ApiVersion range : supported.apiKeys()) {
      if (range.apiKey() == api.id()) {
        int version = Math.min(max, range.maxVersion());
        return version >= Math.max(min, range.minVersion()) ? version : -1;
      }
    }
    return -1;
  }

  private <R extends Record, T> CompletableFuture<T> send(
      ApiKey api, int version, Record request, Class<R> responseType, Function<R, T> convert) {
    CompletableFuture<T> result = new CompletableFuture<>();
    client.send(
        api,
        version,
        request,
        responseType,
        new BrokerResponseCallback<R>() {
          @Override
          public void onResponse(R response) {
            try {
              result.complete(convert.apply(response));
            } catch (RuntimeException e) {
              result.completeExceptionally(e);
            }
          }

          @Override
          public void onFailure(String reason) {
            result.completeExceptionally(
                WebConsoleException.unavailable("No response from the " + reason + "."));
          }

          @Override
          public void onConnectionRefused(String reason) {
            result.completeExceptionally(
                WebConsoleException.unavailable(
                    "No response from the broker at " + client.peer() + ": connection refused."));
          }

          @Override
          public void onAuthenticationFailure(String reason) {
            result.completeExceptionally(
                WebConsoleException.unauthenticated("Kafka rejected the credentials."));
          }

          @Override
          public void onInvalidRequest(String reason) {
            result.completeExceptionally(
                WebConsoleException.badRequest("Cannot send " + reason + "."));
          }

          @Override
          public void onResponseTooLarge(String reason) {
            result.completeExceptionally(
                new ResponseTooLargeException(client.peer(), api.displayName()));
          }
        });
    return result;
  }

  @Override
  public void close() {
    client.close();
  }
}
