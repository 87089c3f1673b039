package io.castellan.server.kafka.handler.security;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeUserScramCredentials;
import io.castellan.kafka.protocol.message.DescribeUserScramCredentials.Request.UserName;
import io.castellan.kafka.protocol.message.DescribeUserScramCredentials.Response.CredentialInfo;
import io.castellan.kafka.protocol.message.DescribeUserScramCredentials.Response.Result;
import io.castellan.server.auth.ScramCredential;
import io.castellan.server.auth.ScramHash;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.quota.QuotaEntity;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.runtime.LegacyScramCredentials;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * Handles DescribeUserScramCredentials: returns users' SCRAM mechanisms and iteration counts
 * (KIP-554). Any broker can handle the request. Version 0.
 */
public final class DescribeUserScramCredentialsHandler
    implements KafkaApiHandler<
        DescribeUserScramCredentials.Request, DescribeUserScramCredentials.Response> {
  private final Supplier<ClusterImage> image;

  public DescribeUserScramCredentialsHandler(Supplier<ClusterImage> image) {
    this.image = image;
  }

  @Override
  public void handle(
      RequestContext context,
      DescribeUserScramCredentials.Request request,
      KafkaRequestResponder<DescribeUserScramCredentials.Response> responder) {
    if (!context.authorizeCluster(KafkaAclOperation.DESCRIBE)) {
      responder.send(
          new DescribeUserScramCredentials.Response(
              0, ErrorCode.CLUSTER_AUTHORIZATION_FAILED.code(), null, List.of()));
      return;
    }
    Map<String, Map<String, String>> users = image.get().userConfigs();
    List<Result> results = new ArrayList<>();
    List<UserName> requested = request.users();
    if (requested == null || requested.isEmpty()) {
      Set<String> names = new TreeSet<>(users.keySet());
      if (names.remove(QuotaEntity.DEFAULT)) {
        names.add(LegacyScramCredentials.USER);
      }
      for (String user : names) {
        Result result = result(user, users);
        if (result.errorCode() != ErrorCode.RESOURCE_NOT_FOUND.code()) {
          results.add(result);
        }
      }
    } else {
      Map<String, Integer> occurrences = new HashMap<>();
      requested.forEach(user -> occurrences.merge(user.name(), 1, Integer::sum));
      for (String user : new TreeSet<>(occurrences.keySet())) {
        results.add(
            occurrences.getOrDefault(user, 0) > 1
                ? errorResult(
                    user,
                    ErrorCode.DUPLICATE_RESOURCE,
                    "Cannot describe SCRAM credentials for the same user twice in a single request:"
                        + " ")
                : result(user, users));
      }
    }
    responder.send(
        new DescribeUserScramCredentials.Response(0, ErrorCode.NONE.code(), null, results));
  }

  private static Result result(String user, Map<String, Map<String, String>> users) {
    List<CredentialInfo> found;
    try {
      found = credentials(user, users);
    } catch (IllegalArgumentException e) {
      return errorResult(
          user,
          ErrorCode.UNACCEPTABLE_CREDENTIAL,
          "The stored credential is malformed. Set the password again for the user ");
    }
    return found.isEmpty()
        ? errorResult(
            user,
            ErrorCode.RESOURCE_NOT_FOUND,
            "Attempt to describe a user credential that does not exist: ")
        : new Result(user, ErrorCode.NONE.code(), null, found);
  }

  private static Result errorResult(String user, ErrorCode error, String text) {
    return new Result(user, error.code(), text + user, List.of());
  }

  private static List<CredentialInfo> credentials(
      String user, Map<String, Map<String, String>> users) {
    Map<String, String> config =
        LegacyScramCredentials.effectiveConfig(user, name -> users.getOrDefault(name, Map.of()));
    List<CredentialInfo> found = new ArrayList<>();
    for (ScramHash hash : ScramHash.values()) {
      String text = config.get(hash.mechanism());
      if (text != null) {
        found.add(new CredentialInfo(hash.code(), ScramCredential.parse(text).iterations()));
      }
    }
    return found;
  }
}
