package io.castellan.server.console.amqp;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.console.health.LinkedProblem;
import io.castellan.server.console.history.MetricChartData;
import io.castellan.server.console.web.HttpFailure;
import io.castellan.server.failure.OperationException;
import io.castellan.server.http.HttpApi;
import io.castellan.server.ops.client.ManagementClient;
import io.castellan.server.ops.health.HealthStatus;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests the section with responses that a healthy Castellan node does not give. */
class AmqpResponsesTest {
  @Test
  void alarmsAndUnavailableQueuesAreProblems() {
    String nodes =
        """
        [{"name": "rabbit@a", "running": false},
         {"name": "rabbit@b", "running": true, "mem_alarm": true, "disk_free_alarm": true}]\
        """;
    String queues =
        """
        [{"vhost": "/", "name": "up", "state": "running"},
         {"vhost": "/", "name": "a&b", "state": "down"},
         {"vhost": "v", "name": "q", "state": "minority"}]\
        """;

    AmqpOverview overview =
        AmqpOverview.fetch(api(Map.of("/nodes", nodes, "/queues", queues, "/overview", "{}")));

    assertEquals(HealthStatus.CRITICAL, overview.status());
    assertEquals(
        List.of(
            "Node rabbit@b has a memory alarm",
            "Node rabbit@b has a disk alarm",
            "2 queues are unavailable",
            "Node rabbit@a is down"),
        overview.problems().stream().map(LinkedProblem::summary).toList());
    assertEquals(
        new LinkedProblem.Link("a&b", "/amqp/queues/details?vhost=%2F&name=a%26b"),
        overview.problems().get(2).affected().get(0));
  }

  @Test
  void terminatedAndStuckShovelsAreProblems() {
    String shovels =
        """
        [{"name": "busy", "state": "running", "blocked_status": "flow"},
         {"name": "new", "state": "starting"},
         {"name": "a&b", "state": "terminated", "reason": "no exchange 'x'"},
         {"name": "full", "state": "running", "blocked_status": "flow", "stuck_reason": "no room"},
         {"name": "alarm", "state": "running", "blocked_status": "blocked"}]\
        """;

    AmqpOverview overview =
        AmqpOverview.fetch(
            api(Map.of("/nodes", "[]", "/queues", "[]", "/overview", "{}", "/shovels", shovels)));

    assertEquals(HealthStatus.WARNING, overview.status());
    assertEquals(
        List.of("Shovel a&b is terminated", "2 shovels are stuck"),
        overview.problems().stream().map(LinkedProblem::summary).toList());
    LinkedProblem terminated = overview.problems().get(0);
    assertTrue(terminated.impact().endsWith("reports: no exchange 'x'."));
    assertEquals("/amqp/shovels?search=a%26b", terminated.affected().get(0).path());
  }

  @Test
  void serverThatDoesNotRespondIsAProblem() {
    AmqpOverview overview = AmqpOverview.fetch(api(Map.of()));

    assertEquals("The AMQP server does not respond.", overview.headline());
    assertNull(overview.totals());
  }

  @Test
  void countersBecomeRatesWithAGapAtARestart() {
    String overview =
        """
        {"message_stats": {
          "publish_details": {"samples": [
            {"timestamp": 20000, "sample": 15}, {"timestamp": 15000, "sample": 10},
            {"timestamp": 10000, "sample": 150}, {"timestamp": 5000, "sample": 100}]},
          "deliver_get_details": {"samples": [
            {"timestamp": 15000, "sample": 7}, {"timestamp": 10000, "sample": 7}]},
          "redeliver_details": {"samples": [
            {"timestamp": 15000, "sample": 0}, {"timestamp": 10000, "sample": 0}]}}}\
        """;

    MetricChartData chart =
        new AmqpChart(AmqpChart.Metric.RATES, null, null, null, null)
            .fetch(api(Map.of("/overview", overview)));

    assertEquals(List.of(10_000L, 15_000L, 20_000L), chart.timesMs());
    assertEquals(
        List.of(
            new MetricChartData.Series("Published", Arrays.asList(10.0, null, 1.0)),
            new MetricChartData.Series("Delivered", Arrays.asList(null, 0.0, null))),
        chart.series());
  }

  @Test
  void messagesOfRabbitMqAreNeitherFetchedNorMoved() {
    ManagementClient rabbit =
        api(Map.of("/overview", "{\"product_name\": \"RabbitMQ\"}", "/queues/v/q", "{}"));

    var query = new QueueMessages.Query("v", "q", null, null);
    assertFalse(QueueMessages.fetch(rabbit, query).canPeek());
    var move = new QueueMessages.Move("v", "q", 1);
    assertEquals(
        501,
        HttpFailure.statusOf(
            assertThrows(OperationException.class, () -> QueueMessages.moveBack(rabbit, move))));
  }

  /** Returns a client of a server that responds only to the given paths. */
  private static ManagementClient api(Map<String, String> bodies) {
    HttpApi server =
        request -> {
          String body = bodies.get(request.target().replaceAll("^/api|\\?.*", ""));
          if (body == null) {
            throw new IOException("connection refused");
          }
          return new HttpApi.Response(200, body);
        };
    return new ManagementClient(server, "", null);
  }
}
