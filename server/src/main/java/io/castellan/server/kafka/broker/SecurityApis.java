package io.castellan.server.kafka.broker;

import io.castellan.server.kafka.ApiTable;
import io.castellan.server.kafka.controller.AclStore;
import io.castellan.server.kafka.controller.ClusterMember;
import io.castellan.server.kafka.handler.AlterClientQuotasHandler;
import io.castellan.server.kafka.handler.AlterUserScramCredentialsHandler;
import io.castellan.server.kafka.handler.CreateAclsHandler;
import io.castellan.server.kafka.handler.DeleteAclsHandler;
import io.castellan.server.kafka.handler.DescribeAclsHandler;
import io.castellan.server.kafka.handler.DescribeClientQuotasHandler;
import io.castellan.server.kafka.handler.DescribeUserScramCredentialsHandler;
import io.castellan.server.kafka.handler.SaslAuthenticateHandler;
import io.castellan.server.kafka.handler.SaslHandshakeHandler;

/** Registers the handlers for SASL authentication, SCRAM credentials, client quotas and ACLs. */
final class SecurityApis {
  private SecurityApis() {}

  static void serve(ApiTable table, ClusterMember member, AclStore accessRules) {
    table.serve(new SaslHandshakeHandler());
    table.serve(new SaslAuthenticateHandler());
    table.serve(new DescribeUserScramCredentialsHandler(member::image));
    table.serve(new AlterUserScramCredentialsHandler(member));
    table.serve(new DescribeClientQuotasHandler(() -> Quotas.rules(member.image())));
    table.serve(new AlterClientQuotasHandler(member));
    table.serve(new DescribeAclsHandler(accessRules::table));
    table.serve(new CreateAclsHandler(accessRules));
    table.serve(new DeleteAclsHandler(accessRules));
  }
}
