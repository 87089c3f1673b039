package io.castellan.server.amqp.management;

import static io.castellan.server.amqp.management.ManagementRoutes.Guard.ADMIN;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.management.OperatingSystemMXBean;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.config.AmqpConfig;
import java.lang.management.ManagementFactory;
import java.util.Set;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What {@code rabbitmqctl} changes on one node until it restarts. RabbitMQ has no such routes. */
final class ParameterRoutes {
  private static final Logger log = LoggerFactory.getLogger(ParameterRoutes.class);
  private static final String MEMORY = "vm_memory_high_watermark";
  private static final String DISK = "disk_free_limit";
  private static final int MAX_CHANNEL = 65_535;

  private final AmqpBroker broker;
  private JsonNode memory;
  private JsonNode disk;

  ParameterRoutes(AmqpBroker broker) {
    this.broker = broker;
    AmqpConfig config = broker.config();
    memory =
        config.memoryLimitBytes() >= 0
            ? ManagementJson.object("absolute", config.memoryLimitBytes())
            : ManagementJson.object("relative", config.memoryWatermark());
    disk = ManagementJson.object("absolute", config.diskFreeLimit());
  }

  void addTo(ManagementRoutes routes) {
    routes.add("GET node/settings", ADMIN, this::get);
    routes.add("PUT node/settings", ADMIN, this::put);
    routes.add("PUT node/alarms/{resource}", ADMIN, request -> force(request, true));
    routes.add("DELETE node/alarms/{resource}", ADMIN, request -> force(request, false));
  }

  private synchronized ManagementResponse get(ManagementRequest request) {
    return Listing.one(
        request,
        ManagementJson.object(
            MEMORY,
            memory,
            DISK,
            disk,
            "loopback_users",
            new TreeSet<>(broker.loopbackUsers()),
            "channel_max",
            broker.channelMax()));
  }

  private synchronized ManagementResponse put(ManagementRequest request) {
    JsonFields body = request.body();
    long memoryLimit =
        body.has(MEMORY) ? bytes(body, MEMORY, Runtime.getRuntime().maxMemory()) : -1;
    long diskLimit =
        body.has(DISK)
            ? bytes(
                body,
                DISK,
                ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean())
                    .getTotalMemorySize())
            : -1;
    long channelMax = body.number("channel_max", broker.channelMax());
    if (channelMax < 0 || channelMax > MAX_CHANNEL) {
      throw ApiException.badRequest("channel_max should be from 0 to " + MAX_CHANNEL);
    }
    if (body.has("loopback_users")) {
      broker.setLoopbackUsers(Set.copyOf(body.tags("loopback_users")));
    }
    broker.setChannelMax((int) channelMax);
    if (memoryLimit >= 0) {
      memory = body.get(MEMORY);
      broker.alarms().setMemoryLimit(memoryLimit);
    }
    if (diskLimit >= 0) {
      disk = body.get(DISK);
      broker.alarms().setDiskLimit(diskLimit);
    }
    log.info(
        "Changed settings until the node restarts settings={} user={}",
        body.json(),
        request.caller().name());
    BlockingWait.result(broker.checkAlarms());
    return ManagementResponse.noContent();
  }

  /** Reads a limit that is absolute, or relative to a whole. */
  private static long bytes(JsonFields body, String name, long whole) {
    JsonNode absolute = body.get(name).path("absolute");
    JsonNode given = absolute.isMissingNode() ? body.get(name).path("relative") : absolute;
    if (!given.isNumber() || given.doubleValue() < 0) {
      throw ApiException.badRequest(
          name + " should have a number that is not negative as absolute or relative");
    }
    return absolute.isMissingNode() ? (long) (given.doubleValue() * whole) : given.longValue();
  }

  private ManagementResponse force(ManagementRequest request, boolean raised) {
    switch (request.path("resource")) {
      case "memory" -> broker.alarms().forceMemory(raised);
      case "disk" -> broker.alarms().forceDisk(raised);
      default -> throw ApiException.notFound();
    }
    BlockingWait.result(broker.checkAlarms());
    return ManagementResponse.noContent();
  }
}
