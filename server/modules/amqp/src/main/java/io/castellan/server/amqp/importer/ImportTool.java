package io.castellan.server.amqp.importer;

import io.castellan.server.cli.Invocation;
import io.castellan.server.http.HttpTarget;
import java.io.IOException;
import java.util.List;

/** The {@code castellan import-rabbitmq} command. */
final class ImportTool {

  private static final int EXIT_INCOMPLETE = 3;

  private ImportTool() {}

  /** Runs the command, and returns its exit code. */
  static int run(ImportOptions options, Invocation call) throws IOException {
    ImportSummary summary = new ImportSummary(call.terminal().out());
    try {
      options.check();
      ImportEndpoint source = options.source(call.environment(), call.transport());
      ImportEndpoint target = options.target(call.environment(), call.transport());
      checkServers(options, source, target);
      MessageMove messages =
          options.skipMessages ? null : new MessageMove(options, source, target, summary);
      if (!options.skipDefinitions) {
        new DefinitionsCopy(options, source, target, summary).run();
      }
      if (messages != null) {
        messages.run();
      }
      return summary.isComplete() ? 0 : EXIT_INCOMPLETE;
    } finally {
      summary.printLeft();
    }
  }

  /** Finds a wrong address, password or vhost before anything is changed. */
  private static void checkServers(
      ImportOptions options, ImportEndpoint source, ImportEndpoint target) throws IOException {
    List<String> vhosts =
        new ImportApiClient(source).get("vhosts?columns=name").findValuesAsText("name");
    for (String vhost : options.vhosts) {
      if (!vhosts.contains(vhost)) {
        throw new IOException("RabbitMQ has no vhost '" + vhost + "'");
      }
    }
    new ImportApiClient(target).get("users/" + HttpTarget.encode(target.user()));
    if (target.serverProperties().get(MessageMove.RESTORE_QUEUE) == null) {
      throw new IOException(
          "The server at " + target.amqp() + " is not Castellan. Check --to and --to-amqp");
    }
    if (!options.skipMessages) {
      source.serverProperties();
    }
  }
}
