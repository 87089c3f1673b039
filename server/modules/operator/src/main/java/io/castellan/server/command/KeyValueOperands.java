package io.castellan.server.command;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Reads {@code KEY=VALUE} operands. picocli's maps would keep the last of a repeated key. */
final class KeyValueOperands {
  private KeyValueOperands() {}

  /** No error quotes an operand, because it may be a part of a password. */
  static Map<String, String> parse(List<String> operands) {
    Map<String, String> values = new LinkedHashMap<>();
    for (String operand : operands) {
      int equals = operand.indexOf('=');
      AdminOptions.require(equals > 0, "Give each setting as KEY=VALUE, without spaces");
      String key = operand.substring(0, equals).strip();
      AdminOptions.require(
          values.put(key, operand.substring(equals + 1)) == null, key + " is given twice");
    }
    return values;
  }
}
