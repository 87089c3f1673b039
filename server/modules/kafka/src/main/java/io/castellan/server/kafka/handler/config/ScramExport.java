package io.castellan.server.kafka.handler.config;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.auth.ScramHash;
import io.castellan.server.config.dynamic.ConfigDescription;
import io.castellan.server.config.dynamic.ConfigSource;
import io.castellan.server.kafka.admin.InvalidAdminRequestException;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafkaclient.admin.ScramTransfer;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives the stored SCRAM credentials to a backup; see {@link ScramTransfer}. They allow guessing
 * passwords offline, so no ACL grants this, and a broker without an authorizer refuses everyone.
 * Many clusters make ANONYMOUS a super user for their nodes, and a token is lent for a limited
 * time, so neither counts.
 */
final class ScramExport {
  private static final Logger log = LoggerFactory.getLogger(ScramExport.class);

  static final ConfigDescription VERSION =
      entry(ScramTransfer.VERSION_KEY, ScramTransfer.VERSION, false);

  private ScramExport() {}

  static List<ConfigDescription> describe(RequestContext context, ClusterImage image)
      throws InvalidAdminRequestException {
    if (!context.isSuperUser() || !context.hasOwnLogin()) {
      throw new InvalidAdminRequestException(
          ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
          "Only a super user who has logged in without a delegation token may read SCRAM credentials.");
    }
    List<ConfigDescription> entries = new ArrayList<>();
    image
        .userConfigs()
        .forEach((user, config) -> {
          for (ScramHash hash : ScramHash.values()) {
            String text = config.get(hash.mechanism());
            if (text != null) {
              entries.add(entry(ScramTransfer.entryName(hash.mechanism(), user), text, true));
            }
          }
        });
    log.info(
        "Exported SCRAM credentials count={} principal={} peer={}",
        entries.size(),
        context.principal(),
        context.remoteAddress());
    return entries;
  }

  private static ConfigDescription entry(String name, String value, boolean sensitive) {
    return new ConfigDescription(
        name,
        null,
        value,
        ConfigSource.DEFAULT,
        sensitive,
        true,
        List.of(),
        "For castellan backup.");
  }
}
