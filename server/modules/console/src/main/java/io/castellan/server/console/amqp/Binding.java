package io.castellan.server.console.amqp;

import static io.castellan.server.ops.client.ManagementClient.path;

import io.castellan.server.console.client.AmqpName;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.ApiValue;
import io.castellan.server.ops.client.ManagementClient;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A binding from an exchange to a queue or another exchange. */
public record Binding(
    String vhost,
    String source,
    Target destinationType,
    String destination,
    String routingKey,
    Map<String, String> arguments,
    @OpenApiDescription("Tells it from other bindings between the same two") String key) {

  /** The kind of a binding's destination. */
  public enum Target {
    QUEUE,
    EXCHANGE
  }

  /** A binding to create. */
  public record New(
      String vhost,
      String source,
      Target destinationType,
      String destination,
      @Nullable String routingKey,
      Map<String, String> arguments,
      @OpenApiDescription("Only for forms: whether to return to the source's page")
          boolean showSource) {

    Ends ends() {
      return new Ends(vhost, source, destinationType, destination);
    }

    String create(ManagementClient api) {
      api.post(
          ends().apiPath(),
          Map.of(
              "routing_key",
              Objects.requireNonNullElse(routingKey, ""),
              "arguments",
              FieldTables.parse(arguments)));
      return "Bound " + ends() + ".";
    }
  }

  /** A binding to remove. */
  public record Removal(
      String vhost,
      String source,
      Target destinationType,
      String destination,
      @OpenApiDescription("The key from the list of bindings") String key,
      @OpenApiDescription("Only for forms: whether to return to the source's page")
          boolean showSource) {

    Ends ends() {
      return new Ends(vhost, source, destinationType, destination);
    }

    String remove(ManagementClient api) {
      api.delete(ends().apiPath() + path(key));
      return "Removed the binding of " + ends() + ".";
    }
  }

  record Ends(String vhost, String source, Target type, String destination) {
    String apiPath() {
      return path("bindings", vhost, "e", source, type == Target.QUEUE ? "q" : "e", destination);
    }

    String url(boolean ofSource) {
      AmqpName name = new AmqpName(vhost, ofSource ? source : destination);
      return ofSource || type == Target.EXCHANGE ? name.exchangeUrl() : name.queueUrl();
    }

    @Override
    public String toString() {
      return (type == Target.QUEUE ? "queue " : "exchange ")
          + destination
          + " to exchange "
          + new AmqpName(vhost, source);
    }
  }

  static Binding of(ApiValue binding) {
    return new Binding(
        binding.text("vhost"),
        binding.text("source"),
        binding.text("destination_type").equals("queue") ? Target.QUEUE : Target.EXCHANGE,
        binding.text("destination"),
        binding.text("routing_key"),
        FieldTables.format(binding.get("arguments")),
        binding.text("properties_key"));
  }

  /** Returns the URL of the page of the source or of the destination. */
  public String url(boolean ofSource) {
    return new Ends(vhost, source, destinationType, destination).url(ofSource);
  }
}
