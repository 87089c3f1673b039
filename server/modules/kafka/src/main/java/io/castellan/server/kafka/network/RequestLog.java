package io.castellan.server.kafka.network;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonGenerator;
import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.RequestHeader;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.json.JsonFactories;
import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * A responder that also writes the request's line for {@code kafka.request.logger}, in Apache
 * Kafka's JSON, on the thread that completes the request.
 */
final class RequestLog<R extends Record> implements KafkaRequestResponder<R> {
  /** The APIs whose bodies are logged. Others may hold passwords or tokens. */
  private static final Set<ApiKey> WITH_BODY =
      EnumSet.of(
          ApiKey.PRODUCE,
          ApiKey.FETCH,
          ApiKey.LIST_OFFSETS,
          ApiKey.METADATA,
          ApiKey.OFFSET_COMMIT,
          ApiKey.OFFSET_FETCH,
          ApiKey.FIND_COORDINATOR,
          ApiKey.JOIN_GROUP,
          ApiKey.SYNC_GROUP,
          ApiKey.HEARTBEAT,
          ApiKey.LEAVE_GROUP,
          ApiKey.CONSUMER_GROUP_HEARTBEAT,
          ApiKey.CREATE_TOPICS,
          ApiKey.CREATE_PARTITIONS,
          ApiKey.DELETE_TOPICS,
          ApiKey.DELETE_RECORDS,
          ApiKey.DELETE_GROUPS,
          ApiKey.INIT_PRODUCER_ID,
          ApiKey.ADD_PARTITIONS_TO_TXN,
          ApiKey.END_TXN);

  /** Once a body has had this many fields, the rest of its lists is left out. */
  private static final int MAX_FIELDS = 200;

  private final Logger log;
  private final RequestContext context;
  private final Record request;
  private final KafkaRequestResponder<R> responder;
  private final long startNanos = System.nanoTime();
  private int fields;

  RequestLog(
      Logger log, RequestContext context, Record request, KafkaRequestResponder<R> responder) {
    this.log = log;
    this.context = context;
    this.request = request;
    this.responder = responder;
  }

  @Override
  public void send(R response) {
    log(response);
    responder.send(response);
  }

  @Override
  public void sendAndClose(R response) {
    log(response);
    responder.sendAndClose(response);
  }

  @Override
  public void sendNoResponse() {
    log(null);
    responder.sendNoResponse();
  }

  @Override
  public void sendError(ErrorCode error) {
    log(null);
    responder.sendError(error);
  }

  @Override
  public void reject(String reason) {
    log(null);
    responder.reject(reason);
  }

  @Override
  public void close(String reason) {
    log(null);
    responder.close(reason);
  }

  private void log(@Nullable Record response) {
    byte[] line = JsonFactories.writeObject(json -> writeFields(json, response));
    log.debug("Completed request:{}", new String(line, UTF_8));
  }

  private void writeFields(JsonGenerator json, @Nullable Record response) throws IOException {
    RequestHeader header = context.header();
    json.writeObjectFieldStart("requestHeader");
    json.writeNumberField("requestApiKey", header.apiKey().id());
    json.writeNumberField("requestApiVersion", header.apiVersion());
    json.writeNumberField("correlationId", header.correlationId());
    json.writeStringField("clientId", context.clientId());
    json.writeStringField("requestApiKeyName", header.apiKey().name());
    json.writeEndObject();
    if (WITH_BODY.contains(header.apiKey())) {
      writeBody(json, "request", request);
      writeBody(json, "response", response);
    }
    json.writeStringField("connection", context.connection().peer());
    json.writeNumberField("totalTimeMs", (System.nanoTime() - startNanos) / 1e6);
    json.writeStringField("principal", context.principal().toString());
    json.writeStringField("listener", context.listenerName());
    json.writeObjectFieldStart("clientInformation");
    json.writeStringField("softwareName", context.software().name());
    json.writeStringField("softwareVersion", context.software().version());
    json.writeEndObject();
  }

  private void writeBody(JsonGenerator json, String name, @Nullable Record body)
      throws IOException {
    fields = 0;
    json.writeFieldName(name);
    write(json, body);
  }

  /** Records and other bytes become null. They are users' data, and may have been released. */
  private void write(JsonGenerator json, @Nullable Object value) throws IOException {
    fields++;
    switch (value) {
      case String _, Uuid _ -> json.writeString(String.valueOf(value));
      case Number _, Boolean _ -> json.writeRawValue(String.valueOf(value));
      case List<?> list -> {
        json.writeStartArray();
        for (int i = 0; i < list.size() && fields < MAX_FIELDS; i++) {
          write(json, list.get(i));
        }
        json.writeEndArray();
      }
      case Record message when message.getClass().getPackageName().endsWith(".message") -> {
        json.writeStartObject();
        for (RecordComponent field : RecordComponents.of(message)) {
          json.writeFieldName(field.getName());
          try {
            write(json, field.getAccessor().invoke(message));
          } catch (ReflectiveOperationException e) {
            json.writeNull();
          }
        }
        json.writeEndObject();
      }
      case null, default -> json.writeNull();
    }
  }
}
