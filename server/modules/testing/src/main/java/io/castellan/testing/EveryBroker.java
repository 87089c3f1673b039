package io.castellan.testing;

import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.DescribeAclsRequest;

/**
 * The barrier for "every broker has this change". Brokers learn of a change after the controller
 * has acknowledged it, each in its own time, and a client asks whichever it likes. So each method
 * asks each broker itself, until that reports the change.
 *
 * <p>It only reads, through plaintext listeners on 127.0.0.1, so it suits Castellan and Apache
 * Kafka in both metadata modes. A KRaft broker that reports one change has all earlier ones too.
 */
public final class EveryBroker {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);

  private final List<Integer> ports;

  private EveryBroker(List<Integer> ports) {
    if (ports.isEmpty()) {
      throw new IllegalArgumentException("No broker to wait for");
    }
    this.ports = ports;
  }

  /** Selects the brokers on these ports, all of which must respond. */
  public static EveryBroker of(Collection<Integer> ports) {
    return new EveryBroker(List.copyOf(ports));
  }

  /** Selects the brokers that a {@code bootstrap.servers} lists, and no others. */
  public static EveryBroker of(String addresses) {
    return of(
        Stream.of(addresses.split(",", -1))
            .map(address -> Integer.valueOf(address.substring(address.lastIndexOf(':') + 1)))
            .toList());
  }

  /** Waits until the cluster has this many live brokers. */
  public void awaitBrokers(int count) {
    awaitMetadata(count + " brokers", metadata -> metadata.brokers().size() == count);
  }

  /** Waits until the topic exists, and each of its partitions has a leader. */
  public void awaitTopic(String topic) {
    awaitPartitions(topic, "leaders", all -> all.stream().allMatch(each -> each.leaderId() >= 0));
  }

  public void awaitNoTopic(String topic) {
    awaitMetadata("no topic " + topic, metadata -> metadata.topics().find(topic) == null);
  }

  /** Waits until the topic exists, and each of its partitions has a leader and a full ISR. */
  public void awaitInSync(String topic) {
    awaitPartitions(
        topic,
        "full ISRs",
        all ->
            all.stream()
                .allMatch(each ->
                    each.leaderId() >= 0 && each.isrNodes().containsAll(each.replicaNodes())));
  }

  /** Waits until the topic exists, and its partitions, in order, meet the condition. */
  public void awaitPartitions(
      String topic, String what, Predicate<List<MetadataResponsePartition>> condition) {
    awaitMetadata(
        topic + " with " + what,
        metadata -> {
          List<MetadataResponsePartition> partitions =
              Stream.ofNullable(metadata.topics().find(topic))
                  .flatMap(found -> found.partitions().stream())
                  .sorted(Comparator.comparingInt(MetadataResponsePartition::partitionIndex))
                  .toList();
          return !partitions.isEmpty() && condition.test(partitions);
        });
  }

  /** Waits until the metadata of all topics meets the condition. */
  public void awaitMetadata(String what, Predicate<MetadataResponseData> condition) {
    await(what, new MetadataRequestData().setTopics(null), MetadataResponseData.class, condition);
  }

  /** Waits for a config's value. Only a broker itself describes the resource with its id. */
  public void awaitConfig(ConfigResource resource, String key, String value) {
    DescribeConfigsResource wanted =
        new DescribeConfigsResource()
            .setResourceType(resource.type().id())
            .setResourceName(resource.name())
            .setConfigurationKeys(List.of(key));
    await(
        key + "=" + value + " in " + resource,
        new DescribeConfigsRequestData().setResources(List.of(wanted)),
        DescribeConfigsResponseData.class,
        response ->
            response.results().get(0).configs().stream()
                .anyMatch(config -> key.equals(config.name()) && value.equals(config.value())));
  }

  public void awaitAcl(AclBinding acl) {
    await(
        acl.toString(),
        new DescribeAclsRequest.Builder(acl.toFilter()).build().data(),
        DescribeAclsResponseData.class,
        response -> !response.resources().isEmpty());
  }

  /** Waits until the response to a request meets the condition. A timeout shows the last one. */
  public <R extends ApiMessage> void await(
      String what, ApiMessage request, Class<R> responseType, Predicate<R> condition) {
    for (int port : ports) {
      Await.until(
          "the broker on port " + port + " to report " + what,
          TIMEOUT,
          () -> {
            R response =
                KafkaRequests.send(
                    port, request, version(port, request), responseType, REQUEST_TIMEOUT);
            if (!condition.test(response)) {
              throw new IllegalStateException(response.toString());
            }
            return true;
          });
    }
  }

  private static int version(int port, ApiMessage request) throws IOException {
    ApiVersionsResponseData versions =
        KafkaRequests.send(
            port, new ApiVersionsRequestData(), 0, ApiVersionsResponseData.class, REQUEST_TIMEOUT);
    return Math.min(
        request.highestSupportedVersion(), versions.apiKeys().find(request.apiKey()).maxVersion());
  }
}
