package io.castellan.server.mqtt;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.netty.util.concurrent.DefaultEventExecutor;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class MqttRefusalTest {
  @Test
  void eventLoopThatHasEndedIsNoInternalError() {
    var loop = new DefaultEventExecutor();
    loop.shutdownGracefully(0, 0, TimeUnit.SECONDS).syncUninterruptibly();
    var takeover = CompletableFuture.completedFuture(null).thenRun(() -> loop.execute(() -> {}));

    var failure = assertThrows(CompletionException.class, takeover::join);

    assertEquals(ReasonCode.UNAVAILABLE, MqttRefusal.of(failure).reason);
  }
}
