package io.castellan.compat.amqp;

import static java.nio.charset.StandardCharsets.UTF_16;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.castellan.testing.CompatibilityMatrix;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Definitions at the start and through rabbitmqctl. {@link ManagementApiTest} has their fields. */
@Tag("slow")
class DefinitionsFilesTest {
  static Stream<Product> products() {
    return CompatibilityMatrix.isFull()
        ? Stream.of(Product.values())
        : Stream.of(Product.CASTELLAN);
  }

  @ParameterizedTest
  @MethodSource("products")
  void startsWithTheFilesThatErlangTermsName(Product product, @TempDir Path home) throws Exception {
    Path directory = Files.createDirectory(home.resolve("definitions"));
    Files.writeString(
        directory.resolve("no-extension"),
        """
        {"vhosts": [{"name": "/"}], "queues": [{"name": "q", "vhost": "/"}, {"name": "gone", "vhost": "/"}],
         "users": [{"name": "guest", "password": "guest", "tags": "administrator"}],
         "permissions": [{"user": "guest", "vhost": "/", "configure": ".*", "write": ".*", "read": ".*"}]}
        """);
    Files.writeString(
        home.resolve("advanced.config"),
        """
        [{rabbit, [{channel_max, 8}, {channel_max, 9}, {default_consumer_prefetch, {false, 1}},
                   {definitions, [{import_backend, rabbit_definitions_import_local_filesystem},
                                  {local_path, "%s"}, {skip_if_unchanged, true}]}]}].
        """
            .formatted(directory));
    List<String> keys = List.of("default_user = unwanted", "channel_max = 7");

    try (AmqpNode node = AmqpNode.start(product, home, List.of(), keys);
        Connection connection = node.factory().newConnection()) {
      assertEquals(9, connection.getChannelMax());
      assertEquals(404, node.http("GET", "users/unwanted", "").status());

      Channel channel = connection.createChannel();
      channel.confirmSelect();
      for (String body : List.of("a", "b")) {
        Messages.publish(channel, "", "q", Messages.properties().deliveryMode(2).build(), body);
      }
      Inbox.consume(channel, "q").next();
      assertEquals(1, Messages.ready(channel, "q"));
      channel.queueDelete("gone");
    }
    try (AmqpNode node = AmqpNode.start(product, home, List.of(), keys);
        Connection connection = node.factory().newConnection()) {
      Messages.awaitReady(connection.createChannel(), "q", 2);
      assertEquals(404, node.http("GET", "queues/%2F/gone", "").status());
    }
  }

  @Test
  void rabbitmqctlReadsUtf16AndNamesABadLine(@TempDir Path directory) throws Exception {
    try (Vhost vhost = Vhost.create(Product.CASTELLAN.shared())) {
      String json = "{\"queues\":\r\n[{\"name\": \"é\", \"vhost\": \"" + vhost.name() + "\"}]}";
      Path file = Files.writeString(directory.resolve("d.json"), json, UTF_16);
      assertEquals(
          0, vhost.node().command("rabbitmqctl", "import_definitions", file.toString()).exitCode());
      assertEquals(0, Messages.ready(vhost.channel(), "é"));

      Files.writeString(file, json.replace("]", ",]"));
      String error =
          vhost.node().command("rabbitmqctl", "import_definitions", file.toString()).err();
      assertTrue(error.contains("line 2, ") && error.contains("Remove the comma before ]"), error);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          "a": 1,}            | Remove the comma before }
          "password": secret} | Text needs double quotes"
          // note             | JSON has no comments
          "a": 1 "b": 2}      | was expecting comma
          "a": []             | start marker at line 1)
          }{}                 | More text follows
          """)
  void badJsonGetsItsLineAndCause(String secondLine, String cause) throws Exception {
    String body = Product.CASTELLAN.shared().http("POST", "definitions", "{\n" + secondLine).body();
    assertTrue(body.contains("\"detail\":\"line 2, ") && body.contains(cause), body);
  }
}
