package io.castellan.compat.amqp;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Method;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One method that the differential test sends to both servers.
 *
 * @param channel a number below {@link RecordingClient#CHANNELS}, which implies the connection
 * @param properties the properties of a published message, else null
 */
record Operation(int channel, Method method, @Nullable BasicProperties properties, String body) {
  Operation(int channel, Method method) {
    this(channel, method, null, "");
  }

  /** Returns a method without the fields that are empty, zero or false. */
  static String describe(Method method) {
    return brief(method.toString().replaceFirst("#method<(.*?)>", "$1"));
  }

  /** Returns a message's content, with the type of each header and without the time of deaths. */
  static String describe(BasicProperties properties, String body) {
    String fields = properties.builder().headers(null).build().toString();
    return " %s headers=%s '%s'"
        .formatted(
            brief(fields.substring(fields.indexOf('('))), typed(properties.getHeaders()), body);
  }

  @Override
  public String toString() {
    return "%d> %s%s"
        .formatted(channel, describe(method), properties == null ? "" : describe(properties, body));
  }

  private static String brief(String fields) {
    return fields
        .replaceAll("(?<=[( ])(?!x-)[\\w-]+=(null|false|0|)(, |(?=\\)))", "")
        .replace(", )", ")");
  }

  private static String typed(@Nullable Object value) {
    if (value instanceof Map<?, ?> table) {
      return table.entrySet().stream()
          .map(field -> field.getKey() + "=" + typed(field.getValue()))
          .sorted()
          .collect(Collectors.joining(", ", "{", "}"));
    }
    if (value instanceof List<?> array) {
      return array.stream().map(Operation::typed).toList().toString();
    }
    if (value instanceof Number) {
      return value + ":" + value.getClass().getSimpleName();
    }
    return value instanceof Date ? "time" : String.valueOf(value);
  }
}
