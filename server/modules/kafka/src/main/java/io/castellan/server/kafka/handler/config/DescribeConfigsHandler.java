package io.castellan.server.kafka.handler.config;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeConfigs;
import io.castellan.kafka.protocol.message.DescribeConfigs.Response.ResourceResult;
import io.castellan.kafka.protocol.message.DescribeConfigs.Response.Result;
import io.castellan.kafka.protocol.message.DescribeConfigs.Response.Synonym;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.KraftSettings;
import io.castellan.server.config.dynamic.BrokerConfigLayers;
import io.castellan.server.config.dynamic.ConfigDescription;
import io.castellan.server.config.dynamic.ConfigSource;
import io.castellan.server.kafka.admin.InvalidAdminRequestException;
import io.castellan.server.kafka.admin.KafkaAdminApiError;
import io.castellan.server.kafka.admin.TopicNames;
import io.castellan.server.kafka.handler.CpuHeavyRequestExecutor;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafkaclient.CopyAppend;
import io.castellan.server.kafkaclient.admin.ReportCalls;
import io.castellan.server.kafkaclient.admin.ScramTransfer;
import io.castellan.server.logging.LoggerLevelManager;
import io.castellan.server.metrics.CastellanVersion;
import io.netty.buffer.ByteBufUtil;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Handles DescribeConfigs: returns the value, source, type and synonyms of each config of a
 * resource (KIP-133, KIP-226, KIP-569).
 *
 * <p>Versions 0 to 4. Version 0 reports only whether a value is the default. Version 1 adds sources
 * and synonyms, and version 3 types and documentation.
 */
public final class DescribeConfigsHandler
    implements KafkaApiHandler<DescribeConfigs.Request, DescribeConfigs.Response> {
  /**
   * The maximum number of config descriptions cached during one DescribeConfigs request. Resources
   * with identical configs share a cached description.
   */
  private static final int MAX_CACHED = 256;

  private final MetadataCache metadataCache;
  private final BrokerConfig config;

  public DescribeConfigsHandler(MetadataCache metadataCache, BrokerConfig config) {
    this.metadataCache = metadataCache;
    this.config = config;
  }

  @Override
  public void handle(
      RequestContext context,
      DescribeConfigs.Request request,
      KafkaRequestResponder<DescribeConfigs.Response> responder) {
    // When estimating the request's CPU cost, count a broker resource as ten topic resources,
    // because a broker has about ten times as many configs as a topic.
    long weight =
        request.resources().stream()
            .mapToLong(resource -> resource.resourceType() == ConfigResourceTypes.BROKER ? 10 : 1)
            .sum();
    CpuHeavyRequestExecutor.run(
        weight,
        context,
        responder,
        () -> responder.send(new DescribeConfigs.Response(0, new LazyResults(context, request))));
  }

  /**
   * The key under which a resource's config description is cached. It holds everything that the
   * description depends on, except the broker config.
   */
  private record CacheKey(byte type, boolean named, Map<String, String> config) {}

  /**
   * A list of DescribeConfigs results, each computed only when the response encoder reads it. This
   * bounds memory use, because a result is hundreds of times larger than its entry in the request.
   * Only one result is held at a time, and no more are computed once the response exceeds its size
   * limit.
   */
  private final class LazyResults extends AbstractList<Result> {
    private final RequestContext context;
    private final DescribeConfigs.Request request;

    /** A broker's stored and effective values must come from the same image. */
    private final ClusterImage image = metadataCache.image();

    private final BrokerConfigLayers layers =
        ConfigResourceTypes.layers(image, metadataCache.brokerId(), config);
    private final Map<CacheKey, List<ConfigDescription>> cache = new HashMap<>();

    LazyResults(RequestContext context, DescribeConfigs.Request request) {
      this.context = context;
      this.request = request;
    }

    @Override
    public int size() {
      return request.resources().size();
    }

    @Override
    public Result get(int index) {
      DescribeConfigs.Request.Resource resource = request.resources().get(index);
      try {
        ConfigResourceAuthorizer.check(
            context,
            KafkaAclOperation.DESCRIBE_CONFIGS,
            resource.resourceType(),
            resource.resourceName());
        CacheKey cacheKey = cacheKey(resource);
        if (asksOnlyFor(resource, CopyAppend.VERSION_KEY)) {
          return version(
              resource, CopyAppend.VERSION, "The version of the append that keeps offsets.");
        } else if (asksOnlyFor(resource, ReportCalls.VERSION_KEY)) {
          return version(resource, CastellanVersion.TEXT, "The version of Castellan.");
        } else if (asksOnlyFor(resource, ScramTransfer.VERSION_KEY)) {
          return toResult(resource, List.of(ScramExport.VERSION), request, context.version());
        } else if (asksOnlyFor(resource, ScramTransfer.EXPORT_KEY)) {
          var unfiltered =
              new DescribeConfigs.Request.Resource(
                  resource.resourceType(), resource.resourceName(), null);
          return toResult(
              unfiltered,
              ScramExport.describe(context, metadataCache.image()),
              request,
              context.version());
        } else if (asksOnlyFor(resource, StateRoomReport.KEY)) {
          return toResult(
              resource, List.of(StateRoomReport.describe()), request, context.version());
        } else if (asksOnlyFor(resource, ConnectedClientsReport.KEY)) {
          return toResult(
              resource,
              List.of(ConnectedClientsReport.describe(context)),
              request,
              context.version());
        }
        List<ConfigDescription> descriptions = cache.get(cacheKey);
        if (descriptions == null) {
          descriptions = descriptions(cacheKey, image, layers);
          if (cache.size() < MAX_CACHED) {
            cache.put(cacheKey, descriptions);
          }
        }
        return toResult(resource, descriptions, request, context.version());
      } catch (InvalidAdminRequestException e) {
        return errorResult(resource, e.error());
      }
    }

    /** Responds to a request for one key that no listing includes. */
    private Result version(
        DescribeConfigs.Request.Resource resource, String value, String meaning) {
      String key = Objects.requireNonNull(resource.configurationKeys()).get(0);
      var version =
          new ConfigDescription(
              key, null, value, ConfigSource.DEFAULT, false, true, List.of(), meaning);
      return toResult(resource, List.of(version), request, context.version());
    }
  }

  private static boolean asksOnlyFor(DescribeConfigs.Request.Resource resource, String brokerKey) {
    return resource.resourceType() == ConfigResourceTypes.BROKER
        && !resource.resourceName().isEmpty()
        && List.of(brokerKey).equals(resource.configurationKeys());
  }

  private static Result toResult(
      DescribeConfigs.Request.Resource resource,
      List<ConfigDescription> descriptions,
      DescribeConfigs.Request request,
      short version) {
    List<String> requestedKeys = resource.configurationKeys();
    Set<String> keys = requestedKeys == null ? Set.of() : new HashSet<>(requestedKeys);
    List<ResourceResult> configs = new ArrayList<>();
    for (ConfigDescription description : descriptions) {
      if (keys.isEmpty() || keys.contains(description.name())) {
        String value = description.value();
        // A znode can hold a longer value than a response.
        if (value != null && ByteBufUtil.utf8Bytes(value) > Short.MAX_VALUE) {
          return errorResult(
              resource,
              new KafkaAdminApiError(
                  ErrorCode.INVALID_CONFIG,
                  "The value of "
                      + description.name()
                      + " cannot be described because it exceeds 32767 bytes. Shorten or delete it."));
        }
        configs.add(config(description, request, version));
      }
    }
    return new Result(
        ErrorCode.NONE.code(), "", resource.resourceType(), resource.resourceName(), configs);
  }

  private CacheKey cacheKey(DescribeConfigs.Request.Resource resource)
      throws InvalidAdminRequestException {
    String name = resource.resourceName();
    Map<String, String> overrides =
        switch (resource.resourceType()) {
          case ConfigResourceTypes.TOPIC -> {
            TopicNames.validateName(name);
            if (metadataCache.image().topic(name) == null) {
              throw new InvalidAdminRequestException(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, "");
            }
            yield metadataCache.image().topicConfig(name);
          }
          case ConfigResourceTypes.BROKER, ConfigResourceTypes.BROKER_LOGGER -> {
            if (name.isEmpty() && resource.resourceType() == ConfigResourceTypes.BROKER_LOGGER) {
              throw new InvalidAdminRequestException(
                  ErrorCode.INVALID_REQUEST, "Broker id must not be empty");
            }
            ConfigResourceTypes.checkBroker(name, metadataCache.brokerId());
            yield Map.of();
          }
          case ConfigResourceTypes.CLIENT_METRICS ->
              entityOverrides(resource, "Client metrics subscription name must not be empty");
          case ConfigResourceTypes.GROUP ->
              entityOverrides(resource, "Group name must not be empty");
          default -> throw ConfigResourceTypes.unsupported(resource.resourceType());
        };
    return new CacheKey(resource.resourceType(), !name.isEmpty(), overrides);
  }

  private List<ConfigDescription> descriptions(
      CacheKey cacheKey, ClusterImage image, BrokerConfigLayers layers)
      throws InvalidAdminRequestException {
    try {
      return switch (cacheKey.type) {
        case ConfigResourceTypes.TOPIC -> ConfigDescription.ofTopic(cacheKey.config, layers);
        case ConfigResourceTypes.BROKER ->
            cacheKey.named
                ? ConfigDescription.ofBroker(
                    ConfigResourceTypes.layersIncludingInvalid(
                        image, metadataCache.brokerId(), ofNode(layers)))
                : ConfigDescription.ofBrokerDefaults(
                    ConfigResourceTypes.layersIncludingInvalid(
                        image, metadataCache.brokerId(), layers));
        case ConfigResourceTypes.BROKER_LOGGER ->
            ConfigDescription.ofLoggers(LoggerLevelManager.all());
        case ConfigResourceTypes.CLIENT_METRICS ->
            ConfigDescription.ofClientMetrics(cacheKey.config, layers);
        case ConfigResourceTypes.GROUP -> ConfigDescription.ofGroup(cacheKey.config, layers);
        default -> throw ConfigResourceTypes.unsupported(cacheKey.type);
      };
    } catch (ConfigException e) {
      // The invalid value was written directly to ZooKeeper. Report it so that the operator can fix
      // it.
      throw new InvalidAdminRequestException(
          ErrorCode.INVALID_CONFIG, String.valueOf(e.getMessage()));
    }
  }

  /** A KRaft node describes its whole server.properties, with the controller's listeners. */
  private BrokerConfigLayers ofNode(BrokerConfigLayers ofBroker) {
    KraftSettings kraft = config.kraft();
    return kraft == null
        ? ofBroker
        : BrokerConfigLayers.of(kraft.listeners().config())
            .describedAs(metadataCache.image().isKafka4());
  }

  private Map<String, String> entityOverrides(
      DescribeConfigs.Request.Resource resource, String emptyNameMessage)
      throws InvalidAdminRequestException {
    if (resource.resourceName().isEmpty()) {
      throw new InvalidAdminRequestException(ErrorCode.INVALID_REQUEST, emptyNameMessage);
    }
    return metadataCache
        .image()
        .config(ConfigResourceTypes.entity(resource.resourceType(), resource.resourceName()));
  }

  private static ResourceResult config(
      ConfigDescription description, DescribeConfigs.Request request, short version) {
    List<Synonym> synonyms = new ArrayList<>();
    if (request.includeSynonyms()) {
      for (ConfigDescription.Synonym synonym : description.synonyms()) {
        synonyms.add(new Synonym(synonym.name(), synonym.value(), (byte) synonym.source().code()));
      }
    }
    return new ResourceResult(
        description.name(),
        description.value(),
        description.readOnly(),
        // Only version 0 has the is-default flag; later versions report the config source instead.
        version == 0 && description.source() == ConfigSource.DEFAULT,
        (byte) description.source().code(),
        description.sensitive(),
        synonyms,
        (byte) (description.type() == null ? 0 : description.type().code()),
        request.includeDocumentation() ? description.documentation() : null);
  }

  private static Result errorResult(
      DescribeConfigs.Request.Resource resource, KafkaAdminApiError error) {
    return new Result(
        error.code().code(),
        error.message(),
        resource.resourceType(),
        resource.resourceName(),
        List.of());
  }
}
