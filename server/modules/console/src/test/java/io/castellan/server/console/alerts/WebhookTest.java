package io.castellan.server.console.alerts;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.RetryBackoff;
import io.castellan.server.ops.health.ClusterProblemKind;
import io.castellan.testing.Await;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class WebhookTest {
  private static final Duration NEVER = Duration.ofHours(1);

  private final WebhookReceiver receiver;

  WebhookTest() throws IOException {
    receiver = new WebhookReceiver();
  }

  @AfterEach
  void stopReceiver() {
    receiver.close();
  }

  @Test
  void escapesSlackMarkupInConsumerGroupId() throws Exception {
    try (AlertSender sender = sender(receiver.url(), NEVER)) {
      sender.submit(notification("<!channel> & \"all\""));

      assertEquals(
          "[WARNING] &lt;!channel&gt; &amp; \"all\" (cluster c1)\nImpact.\nRemedy.",
          receiver.take().body().get("text").asText());
    }
  }

  @Test
  void userInfoOfTheUrlIsSentAsBasicCredentials() throws Exception {
    try (AlertSender sender = sender(receiver.url().replace("//", "//ops:p%40ss@"), NEVER)) {
      sender.submit(notification("a"));

      assertEquals("Basic b3BzOnBAc3M=", receiver.take().authorization());
    }
  }

  @Test
  void serverErrorIsRetriedALimitedNumberOfTimesAndOrderIsKept() throws Exception {
    receiver.respondWith(Collections.nCopies(AlertSender.MAX_ATTEMPTS, 503));
    try (AlertSender sender = sender(receiver.url(), NEVER)) {
      sender.submit(notification("first"));
      sender.submit(notification("second"));

      for (int i = 0; i < AlertSender.MAX_ATTEMPTS; i++) {
        assertEquals("first", nextSummary());
      }
      assertEquals("second", nextSummary());
    }
  }

  @Test
  void redirectIsNeitherFollowedNorRetried() throws Exception {
    receiver.respondWith(List.of(307));
    try (AlertSender sender = sender(receiver.url(), NEVER)) {
      sender.submit(notification("first"));
      Await.strictly(() -> sender.lastFailure() != null);
      assertEquals("HTTP status 307; redirects are not followed", sender.lastFailure());

      sender.submit(notification("second"));
      assertEquals("first", nextSummary());
      assertEquals("second", nextSummary());
      Await.strictly(() -> sender.lastFailure() == null);
    }
  }

  @Test
  void webhookDeliveryFailsWithTimeoutIfReceiverNeverResponds() throws Exception {
    receiver.respondWith(
        Collections.nCopies(AlertSender.MAX_ATTEMPTS, WebhookReceiver.NO_RESPONSE));
    try (AlertSender sender = sender(receiver.url(), Duration.ofMillis(20))) {
      sender.submit(notification("a"));

      Await.strictly(() -> sender.lastFailure() != null);
      assertEquals("no complete response within 20 ms", sender.lastFailure());
    }
  }

  @Test
  void dropsNotificationsInsteadOfBlockingWhenWebhookHangs() throws Exception {
    receiver.respondWith(List.of(WebhookReceiver.NO_RESPONSE));
    try (AlertSender sender = sender(receiver.url(), NEVER)) {
      sender.submit(notification("stuck"));
      receiver.take();

      for (int i = 0; i < AlertSender.MAX_QUEUED; i++) {
        assertTrue(sender.submit(notification("queued")));
      }
      assertFalse(sender.submit(notification("dropped")));
    }
  }

  private String nextSummary() throws InterruptedException {
    return receiver.take().body().get("summary").asText();
  }

  private static AlertSender sender(String url, Duration timeout) {
    return new AlertSender(new Webhook(URI.create(url), timeout), new RetryBackoff(1, 1));
  }

  static AlertNotification notification(String group) {
    Alert alert =
        new Alert(AlertTrackerTest.problem(ClusterProblemKind.HIGH_LAG, group), 0, true, true);
    return AlertNotification.of(new AlertTracker.Transition(alert, false), "c1", null, 0);
  }
}
