package io.castellan.compat.mqtt;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.castellan.compat.amqp.AmqpNode;
import io.castellan.compat.amqp.ProtocolPlugin;
import io.castellan.compat.amqp.SharedNodes;
import io.castellan.testing.Await;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Plays a scenario. A client is named by its id, which may be followed by {@code '} for a second
 * connection. It connects with a clean session when it is first named.
 *
 * <pre>
 * a PACKET                 Sends a {@link PacketText}, whose exchange must succeed.
 * a PACKET -> REPLY; ...   Sends it and expects replies. Either side may be empty.
 * a gets MESSAGE; ...      Receives and acknowledges these, in this order.
 * a collects MESSAGE; ...  The same, in any order.
 * a holds MESSAGE; ...     Does not acknowledge them. Later, id=@PAYLOAD is a message's id.
 * a idle                   Has no further message before a sentinel.
 * a blocked                Has no further message before a PINGRESP.
 * a drops                  Closes its socket.
 * user CONFIGURE WRITE READ   Creates {U} in the vhost {V}.
 * PUT|POST|DELETE PATH JSON   Calls the management API.
 * GET PATH FIELD... -> ROW; ...   Waits until the API lists these rows.
 * rabbitmqctl ARGUMENTS    Must succeed.
 * sleep MS                 Lets an expiry interval pass.
 * mosquitto,castellan: ... Runs a line only on these servers, or at these protocol levels.
 * </pre>
 *
 * <p>{@code 4|134} is 4 before MQTT 5 and 134 in it, {@code x{9}} is nine of x, and an expected
 * {@code key=~REGEX} matches a value. The reply {@code ended} is {@code closed}, perhaps after a
 * packet with an error code. Reason strings, and the properties of a CONNACK that a line does not
 * name, are not compared.
 */
final class MqttScript {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Pattern REPEAT = Pattern.compile("(%..|.)\\{(\\d+)}");
  private static final Pattern MESSAGE_ID = Pattern.compile("@(\\w+)");

  private final MqttTarget target;
  private final int level;
  private final Map<String, PacketClient> clients = new HashMap<>();
  private final Map<String, Integer> heldIds = new HashMap<>();
  private String user = "";

  MqttScript(MqttTarget target, int level) {
    this.target = target;
    this.level = level;
  }

  void play(List<String> lines) {
    for (int i = 0; i < lines.size(); i++) {
      try {
        step(expand(lines.get(i)));
      } catch (Exception | AssertionError e) {
        throw new AssertionError(
            "Step %d, `%s`: %s".formatted(i + 1, lines.get(i), e.getMessage()), e);
      }
    }
  }

  /** Returns the packet ids of the held messages by payload, to which a caller may add. */
  Map<String, Integer> heldIds() {
    return heldIds;
  }

  private String expand(String line) {
    String text =
        line.replaceAll("(\\d*)\\|(\\d+)", level == 5 ? "$2" : "$1")
            .replace("{U}", user)
            .replace("{PORT}", Integer.toString(target.port()));
    if (text.contains("{V}")) {
      text =
          text.replace("{V}", target.vhost().name())
              .replace(
                  "{TLS_PORT}",
                  Integer.toString(target.vhost().node().tlsPort(ProtocolPlugin.MQTT)));
    }
    text = MESSAGE_ID.matcher(text).replaceAll(id -> String.valueOf(heldIds.get(id.group(1))));
    return REPEAT
        .matcher(text)
        .replaceAll(run -> run.group(1).repeat(Integer.parseInt(run.group(2))));
  }

  private void step(String line) throws Exception {
    String[] parts = line.split(" ", 2);
    String rest = parts[1];
    if (parts[0].endsWith(":")) {
      List<String> only = List.of(parts[0].split("[,:]", -1));
      if (only.contains(target.toString()) || only.contains(Integer.toString(level))) {
        step(rest);
      }
      return;
    }
    switch (parts[0]) {
      case "sleep" -> TimeUnit.MILLISECONDS.sleep(Integer.parseInt(rest));
      case "user" -> {
        String[] patterns = rest.split(" ", 3);
        user = target.vhost().addUser("", patterns[0], patterns[1], patterns[2]);
      }
      case "PUT", "POST", "DELETE" -> {
        String[] request = (rest + " ").split(" ", 2);
        AmqpNode.Response response =
            target.vhost().node().http(parts[0], request[0], request[1].strip());
        assertEquals(2, response.status() / 100, response::toString);
      }
      case "rabbitmqctl" ->
          assertEquals(0, target.vhost().node().command(parts[0], rest.split(" ", -1)).exitCode());
      case "GET" -> awaitRows(rest);
      default -> act(parts[0], rest);
    }
  }

  private void act(String name, String action) throws Exception {
    String[] sides = action.split("->", 2);
    PacketText packet = PacketText.of(sides[0]);
    String line = packet.toString();
    if (packet.type().equals("connect")) {
      clients.put(name, open(packet));
      line = packet.withDefault("client", name.replace("'", "")).toString();
      line = packet.has("anonymous") ? line : target.withLogin(line);
    } else if (!clients.containsKey(name)) {
      clients.put(name, packet.type().equals("opens") ? open(packet) : target.connect(name, level));
    }
    PacketClient client = requireNonNull(clients.get(name));
    switch (packet.type()) {
      case "opens" -> {}
      case "drops" -> client.drop();
      case "idle" -> assertEquals(List.of(), client.drain());
      case "blocked" -> {
        client.call("pingreq");
        assertEquals(0, client.unread());
      }
      case "gets", "collects", "holds" ->
          receive(client, packet.type(), items(action.split(" ", 2)[1]));
      default -> {
        if (sides.length == 1) {
          client.call(line);
          return;
        }
        if (!line.isEmpty()) {
          client.send(line);
        }
        for (String expected : items(sides[1])) {
          assertReply(expected, client);
        }
      }
    }
  }

  private PacketClient open(PacketText connect) throws Exception {
    int chosen = connect.value("level").map(Integer::parseInt).orElse(level);
    return connect.has("tls")
        ? target.open(
            SharedNodes.certificates()
                .clientContext(connect.has("certificate"))
                .getSocketFactory()
                .createSocket("127.0.0.1", target.vhost().node().tlsPort(ProtocolPlugin.MQTT)),
            chosen)
        : target.open(chosen);
  }

  private void receive(PacketClient client, String verb, List<String> expected) throws IOException {
    List<PacketText> received = new ArrayList<>();
    while (received.size() < expected.size()) {
      PacketText message = verb.equals("holds") ? client.hold() : client.take();
      heldIds.put(message.words().get(2), message.number("id"));
      received.add(message);
    }
    if (verb.equals("collects")) {
      assertEquals(
          expected.stream().map(message -> "publish " + message).sorted().toList(),
          received.stream().map(message -> message.without("id").toString()).sorted().toList());
    } else {
      for (int i = 0; i < expected.size(); i++) {
        assertPacket(PacketText.of("publish " + expected.get(i)), received.get(i));
      }
    }
  }

  private static void assertReply(String expected, PacketClient client) throws IOException {
    PacketText reply = client.reply();
    if (expected.equals("ended") && reply.type().matches("connack|disconnect")) {
      assertNotEquals(List.of(0), reply.codes(), reply.toString());
      reply = client.reply();
    }
    assertPacket(PacketText.of(expected.replace("ended", "closed")), reply);
  }

  private static void assertPacket(PacketText expected, PacketText actual) {
    List<String> compared = new ArrayList<>();
    for (String word : actual.words()) {
      String[] pair = word.split("=", 2);
      String wanted = expected.value(pair[0]).orElse("");
      boolean optional =
          pair.length == 2 && (actual.type().equals("connack") || pair[0].matches("id|reason"));
      if (pair.length == 2 && wanted.startsWith("~") && pair[1].matches(wanted.substring(1))) {
        compared.add(pair[0] + "=" + wanted);
      } else if (!optional || !wanted.isEmpty()) {
        compared.add(word);
      }
    }
    assertEquals(expected, new PacketText(compared));
  }

  private void awaitRows(String line) {
    String[] sides = line.split("->", 2);
    List<String> words = PacketText.of(sides[0]).words();
    Await.eventually(
        "the rows",
        Await.scaledTimeout(15),
        () -> {
          AmqpNode.Response response = target.vhost().node().http("GET", words.get(0), "");
          assertEquals(200, response.status());
          List<String> rows = new ArrayList<>();
          for (JsonNode row : JSON.readTree(response.body())) {
            rows.add(
                words.stream()
                    .skip(1)
                    .map(field -> text(row.at("/" + field)))
                    .collect(Collectors.joining(" ")));
          }
          assertEquals(items(sides[1]).stream().sorted().toList(), rows.stream().sorted().toList());
        });
  }

  private static String text(JsonNode value) {
    return value.isObject()
        ? value.properties().stream()
            .map(field -> field.getKey() + "=" + text(field.getValue()))
            .sorted()
            .collect(Collectors.joining(",", "{", "}"))
        : value.asText();
  }

  private static List<String> items(String list) {
    return Stream.of(list.split(";", -1))
        .map(String::strip)
        .filter(item -> !item.isEmpty())
        .toList();
  }
}
