package io.castellan.server.objectstore.s3;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.castellan.server.lane.Clock;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpClient;

/**
 * One attempt at a request, from the search for credentials to the end of the response. Any thread
 * may abort it, and a timer does so at its deadline or when it stalls.
 */
final class S3Attempt implements AutoCloseable {
  private final S3Reply reply;
  private final long timeoutMs;
  private final long stallMs;
  private final long startMs = Clock.SYSTEM.monotonicMs();
  private final CompletableFuture<IOException> aborted = new CompletableFuture<>();
  private volatile long progressMs = startMs;
  private volatile boolean closed;
  private volatile @Nullable Future<?> timer;
  private List<String> secrets = List.of();

  S3Attempt(S3Reply reply, long timeoutMs, long stallMs) {
    this.reply = reply;
    this.timeoutMs = timeoutMs;
    this.stallMs = stallMs;
  }

  /** Aborts the attempt if it is late, and otherwise looks again when it may be. */
  void watch() {
    if (closed) {
      return;
    }
    long nowMs = Clock.SYSTEM.monotonicMs();
    long leftMs = timeoutMs - (nowMs - startMs);
    long untilStallMs = stallMs - (nowMs - progressMs);
    if (leftMs <= 0) {
      abort(new IOException("no complete response in " + timeoutMs + " ms"));
    } else if (untilStallMs <= 0) {
      abort(new IOException("nothing sent or received for " + stallMs + " ms"));
    } else {
      timer =
          GlobalEventExecutor.INSTANCE.schedule(
              this::watch, Math.min(leftMs, untilStallMs), MILLISECONDS);
    }
  }

  /** Closes the connection, unless its response was read to the end. */
  void abort(IOException reason) {
    aborted.complete(reason);
  }

  /** Aborts the attempt, and describes the first thing that went wrong. */
  S3Failure fail(Exception thrown) {
    abort(S3Failure.of(thrown, secrets));
    return S3Failure.of(aborted.join(), secrets);
  }

  AwsCredentials await(CompletableFuture<AwsCredentials> search) {
    aborted.thenAccept(search::completeExceptionally);
    AwsCredentials keys = search.join();
    String token = keys instanceof AwsSessionCredentials session ? session.sessionToken() : null;
    secrets =
        Stream.of(token, keys.secretAccessKey(), keys.accessKeyId())
            .filter(secret -> secret != null && !secret.isEmpty())
            .toList();
    return keys;
  }

  /** Returns a call whose progress is watched, and whose response is checked. */
  ExecutableHttpRequest prepare(SdkHttpClient http, HttpExecuteRequest request) {
    HttpExecuteRequest.Builder watched =
        HttpExecuteRequest.builder().request(request.httpRequest());
    request
        .contentStreamProvider()
        .ifPresent(body -> watched.contentStreamProvider(() -> watched(body.newStream())));
    ExecutableHttpRequest call = http.prepareRequest(watched.build());
    aborted.thenRun(call::abort);
    return new ExecutableHttpRequest() {
      @Override
      public HttpExecuteResponse call() throws IOException {
        HttpExecuteResponse response = call.call();
        InputStream body =
            watched(response.responseBody().orElseGet(AbortableInputStream::createEmpty));
        return HttpExecuteResponse.builder()
            .response(response.httpResponse())
            .responseBody(
                AbortableInputStream.create(reply.check(response.httpResponse(), body), call))
            .build();
      }

      @Override
      public void abort() {
        call.abort();
      }
    };
  }

  private InputStream watched(InputStream stream) {
    progressMs = Clock.SYSTEM.monotonicMs();
    return new FilterInputStream(stream) {
      @Override
      public int read(byte[] bytes, int offset, int length) throws IOException {
        int count = super.read(bytes, offset, length);
        progressMs = Clock.SYSTEM.monotonicMs();
        return count;
      }
    };
  }

  @Override
  public void close() {
    closed = true;
    Future<?> pending = timer;
    if (pending != null) {
      pending.cancel(false);
    }
  }
}
