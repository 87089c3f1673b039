package io.castellan.server.console.web;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.castellan.server.failure.OperationException;
import java.time.DayOfWeek;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class HttpParameterBinderTest {
  private record Range(long from, @Nullable Double share) {}

  private record Parameters(
      String name,
      @Nullable Short replicas,
      @Nullable DayOfWeek day,
      boolean force,
      List<Integer> ids,
      Map<String, String> configs,
      List<Range> ranges) {
    Parameters {
      if (name.equals("reserved")) {
        throw OperationException.badRequest("The name is reserved.");
      }
    }
  }

  private static final Parameters COMPLETE =
      new Parameters(
          "orders",
          (short) 3,
          DayOfWeek.MONDAY,
          true,
          List.of(1, 2, 3),
          Map.of("retention.ms", "5"),
          List.of(new Range(5_000_000_000L, 0.5)));

  @Test
  void bindsFormFields() {
    Map<String, List<String>> fields =
        Map.of(
            "name", List.of("orders"),
            "replicas", List.of(" 3 "),
            "day", List.of("monday"),
            "force", List.of("true"),
            "ids", List.of("1, 2", "3"),
            "configs", List.of("retention.ms = 5\n"),
            "ranges", List.of("[{\"from\":5000000000,\"share\":0.5}]"));
    assertEquals(COMPLETE, HttpParameterBinder.bind(Parameters.class, fields, ""));
  }

  @Test
  void bindsJsonBody() {
    assertEquals(
        COMPLETE,
        bindJson(
            "{'name':'orders','replicas':3,'day':'MONDAY','force':true,'ids':[1,2,'3'],"
                + "'configs':{'retention.ms':5},'ranges':[{'from':5000000000,'share':0.5}]}"));
  }

  @Test
  void omittedParametersGetDefaults() {
    assertEquals(
        new Parameters("a", null, null, false, List.of(), Map.of(), List.of()),
        bindJson("{'name':'a','day':null,'force':null}"));
  }

  @Test
  void invalidParameterIsRejectedByName() {
    String wholeNumber = " must be a whole number that is not too large.";
    assertRejected("name is required.", "{}");
    assertRejected("name must be text.", "{'name':[]}");
    assertRejected("The name is reserved.", "{'name':'reserved'}");
    assertRejected("replicas" + wholeNumber, "{'name':'a','replicas':40000}");
    assertRejected("replicas" + wholeNumber, "{'name':'a','replicas':1.5}");
    assertRejected("replicas" + wholeNumber, "{'name':'a','replicas':'null'}");
    assertRejected("ranges must be an object.", "{'name':'a','ranges':[null]}");
    assertRejected(
        "ranges.to is not a known field. The fields are [from, share].",
        "{'name':'a','ranges':[{'from':1,'to':2}]}");
    assertRejected("ids" + wholeNumber, "{'name':'a','ids':[null]}");
    assertRejected("ids must be a list.", "{'name':'a','ids':1}");
    assertRejected("force must be true or false.", "{'name':'a','force':'yes'}");
    assertRejected(
        "day must be one of " + List.of(DayOfWeek.values()) + ".", "{'name':'a','day':1}");
    assertRejected("configs must be text.", "{'name':'a','configs':{'key':null}}");
    assertRejected("ranges.from is required.", "{'name':'a','ranges':[{}]}");
    assertRejected(
        "ranges.share must be a number.", "{'name':'a','ranges':[{'from':1,'share':'x'}]}");
  }

  private static void assertRejected(String message, String json) {
    OperationException failure = assertThrows(OperationException.class, () -> bindJson(json));
    assertEquals(400, HttpFailure.statusOf(failure));
    assertEquals(message, failure.getMessage());
  }

  private static Parameters bindJson(String singleQuoted) {
    return HttpParameterBinder.bind(Parameters.class, Map.of(), singleQuoted.replace('\'', '"'));
  }
}
