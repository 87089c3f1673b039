package io.castellan.server.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class HttpRouterTest {
  private final HttpRouter<String> router = new HttpRouter<>();

  HttpRouterTest() {
    router.add("GET", "/queues/detailed", "detailed");
    router.add("PUT", "/queues/{vhost}", "put");
    router.add("GET", "/queues/{vhost}", "list");
    router.add("GET", "/queues/{vhost}/{name}", "one");
  }

  private HttpRouter.Match<String> find(String method, String target) {
    return router.find(method, HttpTarget.parse(target).segments());
  }

  @Test
  void firstRouteWithTheMethodWins() {
    assertEquals("detailed", find("GET", "/queues/detailed/").route());
    assertEquals("put", find("PUT", "/queues/detailed").route());
  }

  @Test
  void tellsAWrongMethodFromAWrongPath() {
    assertNull(find("POST", "/queues/a").route());
    assertEquals(List.of("PUT", "GET"), List.copyOf(find("POST", "/queues/a").allowed()));
    assertEquals(new HttpRouter.Match<String>(null, Map.of(), Set.of()), find("GET", "/queues"));
  }

  @Test
  void decodesEachSegmentOnce() {
    assertEquals(
        Map.of("vhost", "/", "name", "a+b;%2F"),
        find("GET", "/queues/%2F/a+b;%252F?x=/").variables());
    assertEquals(
        Map.of("vhost", "", "name", "é +?"),
        find("GET", "/queues//" + HttpTarget.encode("é +?")).variables());
    assertEquals(List.of("a", "b"), HttpTarget.parse("//a//b/").nonEmptySegments());
    assertEquals(Map.of("p", List.of("a;b c")), HttpTarget.parse("/?p=a;b+c").query());
    assertThrows(IllegalArgumentException.class, () -> HttpTarget.parse("/%zz"));
  }
}
