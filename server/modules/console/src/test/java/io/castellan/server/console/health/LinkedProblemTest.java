package io.castellan.server.console.health;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.console.health.LinkedProblem.Link;
import io.castellan.server.ops.UrlBuilder;
import io.castellan.server.ops.health.AffectedResource;
import io.castellan.server.ops.health.AffectedResource.ResourceKind;
import io.castellan.server.ops.health.ClusterProblem;
import io.castellan.server.ops.health.ClusterProblemKind;
import java.util.List;
import org.junit.jupiter.api.Test;

class LinkedProblemTest {
  @Test
  void resourcesLinkToTheirPages() {
    var problem =
        new ClusterProblem(
            ClusterProblemKind.LOG_DIR_FILLING,
            "",
            ClusterProblem.Severity.WARNING,
            "",
            "",
            "",
            null,
            List.of(
                new AffectedResource(ResourceKind.BROKER, "3", ""),
                new AffectedResource(ResourceKind.GROUP, "a/b", ""),
                new AffectedResource(ResourceKind.GROUP, "", ""),
                new AffectedResource(ResourceKind.PARTITION, "t-4", "t")),
            0);

    assertEquals(
        List.of(
            new Link("Broker 3", "/brokers/3"),
            new Link("a/b", "/groups/a%2Fb"),
            new Link("\"\"", UrlBuilder.path("groups", "~")),
            new Link("t-4", "/topics/t"),
            new Link("Largest topics", "/topics?sort=size")),
        LinkedProblem.of(problem).affected());
  }
}
