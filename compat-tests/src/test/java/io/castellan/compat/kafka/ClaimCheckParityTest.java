package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.Recordings;
import io.castellan.compat.harness.ReleasedCastellanBuild;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.StringJoiner;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Gives random {@code oauth.custom.claim.check} conditions and random tokens to Castellan and to
 * Strimzi's {@code JsonPathFilterQuery}. {@code -Dcastellan.seeds=5000} tries that many conditions
 * on Strimzi itself, instead of the recorded ones.
 */
class ClaimCheckParityTest {
  private static final int RECORDED = 300;

  private interface Call {
    Object apply(String text) throws Exception;
  }

  private final Random random = new Random(1);
  private final List<String> tokens = Stream.generate(() -> object(2)).limit(40).toList();
  private final List<String> conditions =
      Stream.concat(
              Stream.of("!@.x[0]", "@.x[0] == null", "@.x.length() > 1", "@.x.sum($.token.y) > 1"),
              Stream.generate(() -> condition(2)))
          .limit(Integer.getInteger("castellan.seeds", RECORDED))
          .toList();

  @Test
  void admitsTheSameTokens() throws Exception {
    List<String> expected =
        conditions.size() == RECORDED
            ? Recordings.lines("kafka/strimzi-claim-check-0.18.1", this::strimzi)
            : strimzi();
    List<String> actual = castellan();
    List<String> differences = new ArrayList<>();
    for (int i = 0; i < conditions.size(); i++) {
      if (!expected.get(i).equals(actual.get(i))) {
        differences.add("\nStrimzi   " + expected.get(i) + "\nCastellan " + actual.get(i));
      }
    }
    assertEquals(0, differences.size(), () -> differences + "\n" + String.join("\n", tokens));
    long selective = actual.stream().filter(line -> line.matches("\\S*(\\+-|-\\+).*")).count();
    assertTrue(selective > conditions.size() / 4, selective + " conditions tell tokens apart");
  }

  private List<String> strimzi() throws Exception {
    List<Path> jars = new ArrayList<>(ApacheRelease.STRIMZI_OAUTH_0_18_1.jars());
    ApacheRelease.KAFKA_4_4_0.jars().stream()
        .filter(jar -> jar.toString().matches(".*/(jackson|slf4j-api)-.*"))
        .forEach(jars::add);
    try (URLClassLoader loader = ReleasedCastellanBuild.loader(jars)) {
      Class<?> query = loader.loadClass("io.strimzi.kafka.oauth.jsonpath.JsonPathFilterQuery");
      Class<?> tree = loader.loadClass("com.fasterxml.jackson.databind.JsonNode");
      Method parse = query.getMethod("parse", String.class);
      Method read =
          loader
              .loadClass("io.strimzi.kafka.oauth.common.JSONUtil")
              .getMethod("readJSON", String.class, Class.class);
      return verdicts(
          condition -> parse.invoke(null, condition),
          token -> read.invoke(null, token, tree),
          query.getMethod("matches", tree));
    }
  }

  private List<String> castellan() throws Exception {
    Class<?> query = Class.forName("io.castellan.server.auth.oauth.ClaimQuery");
    Method filter = query.getDeclaredMethod("filter", String.class, String.class);
    Method matches = query.getDeclaredMethod("matches", Map.class);
    Method read = Class.forName("org.jose4j.json.JsonUtil").getMethod("parseJson", String.class);
    filter.setAccessible(true);
    matches.setAccessible(true);
    return verdicts(
        condition -> filter.invoke(null, "check", condition),
        token -> read.invoke(null, token),
        matches);
  }

  /** Returns a line for each condition, with a plus for each token that it admits. */
  private List<String> verdicts(Call compile, Call read, Method matches) throws Exception {
    List<String> lines = new ArrayList<>();
    for (String condition : conditions) {
      Object query;
      try {
        query = compile.apply(condition);
      } catch (InvocationTargetException e) {
        lines.add("invalid " + condition);
        continue;
      }
      StringBuilder line = new StringBuilder();
      for (String token : tokens) {
        Object claims = read.apply(token);
        try {
          line.append((Boolean) matches.invoke(query, claims) ? '+' : '-');
        } catch (InvocationTargetException failsTheLogin) {
          line.append('-');
        }
      }
      lines.add(line + " " + condition);
    }
    return lines;
  }

  private String condition(int depth) {
    String operator = " " + pick("== == != != === !== < <= > >= in nin contains size") + " ";
    return switch (random.nextInt(depth == 0 ? 8 : 11)) {
      case 0 -> path();
      case 1 -> "!" + path();
      case 2, 3 -> path() + operator + scalar();
      case 4 -> (random.nextBoolean() ? scalar() : path()) + operator + path();
      case 5 -> path() + " " + pick("== != in nin anyof noneof subsetof all") + " " + array(0);
      case 6 -> path() + " =~ " + pick("/a.*/ /A/i /1/ /.*/ /true|null/");
      case 7 -> path() + " empty " + random.nextBoolean();
      case 8 -> "!(" + condition(depth - 1) + ")";
      default ->
          "(" + condition(depth - 1) + " " + pick("&& ||") + " " + condition(depth - 1) + ")";
    };
  }

  private String path() {
    StringBuilder path = new StringBuilder(pick("@.x @.x @.y @['y'] @.['z'] $.token.z"));
    while (random.nextInt(5) < 2) {
      path.append(
          pick(".x .y [0] [0] [2] [-1] [*] [0,1] [1:] [:1] ..x ['x','y'] [?(@.x)] [?(@=='a')]"));
    }
    if (random.nextInt(6) == 0) {
      path.append(
          pick(".length() .size() .max() .sum() .keys() .first() .last() .index(1) .concat()"));
    }
    return path.toString();
  }

  private String value(int depth) {
    return switch (depth == 0 ? 0 : random.nextInt(5)) {
      case 0, 1 -> scalar();
      case 2, 3 -> array(depth - 1);
      default -> object(depth - 1);
    };
  }

  private String scalar() {
    return pick("'a' 'a' 'ab' 'é/' '' '1' 'true' '[1]' 0 1 1 2 1.0 -1.5 1e2 4000000000 true false null")
        .replace('\'', '"');
  }

  private String array(int depth) {
    return Stream.generate(() -> value(depth)).limit(random.nextInt(4)).toList().toString();
  }

  private String object(int depth) {
    StringJoiner fields = new StringJoiner(",", "{", "}");
    for (String name : List.of("x", "y", "z")) {
      if (random.nextInt(5) > 0) {
        fields.add("\"" + name + "\":" + value(depth));
      }
    }
    return fields.toString();
  }

  private String pick(String choices) {
    String[] words = choices.split(" ", -1);
    return words[random.nextInt(words.length)];
  }
}
