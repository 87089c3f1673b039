package io.castellan.server.schemas.registry.api;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.schemas.registry.api.RegistryUser.Operation;
import io.castellan.server.schemas.registry.core.Deletions;
import io.castellan.server.schemas.registry.core.Modes;
import io.castellan.server.schemas.registry.core.Proposal;
import io.castellan.server.schemas.registry.core.RegistryChange;
import io.castellan.server.schemas.registry.core.RegistryException;
import io.castellan.server.schemas.registry.core.RegistryJson;
import io.castellan.server.schemas.registry.core.Version;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The routes of one subject. */
final class SubjectRoutes {
  private SubjectRoutes() {}

  static RegistryResponse versions(RegistryRequest request) {
    String subject = request.subject(1, Operation.DESCRIBE);
    List<Version> versions =
        request.state.versions(subject).stream().filter(request::selects).toList();
    if (versions.isEmpty()) {
      throw RegistryException.noSubject(subject);
    }
    return RegistryResponse.list(
        request.page(versions.stream().map(Version::number)), RegistryJson::of);
  }

  static Version version(RegistryRequest request) {
    return request.findInContexts(
        subject -> request.state.require(subject, request.version(3), request.flag("deleted")));
  }

  static RegistryResponse referencedBy(RegistryRequest request) {
    Stream<Integer> ids =
        request.state.referrers(version(request)).stream()
            .filter(request::selects)
            .filter(request::mayRead)
            .map(Version::id);
    return RegistryResponse.list(request.page(ids.distinct().sorted()), RegistryJson::of);
  }

  /** Returns the latest version whose metadata has each {@code key} with its {@code value}. */
  static RegistryResponse withMetadata(RegistryRequest request) {
    String subject = request.subject(1, Operation.DESCRIBE);
    request.state.require(subject, -1, request.flag("deleted"));
    List<String> keys = request.parameters("key");
    List<String> values = request.parameters("value");
    Predicate<Version> matches =
        version ->
            IntStream.range(0, Math.min(keys.size(), values.size()))
                .allMatch(i -> values.get(i).equals(version.schema().property(keys.get(i))));
    Version latest =
        request.state.versions(subject).stream()
            .filter(matches.and(request::selects))
            .reduce((earlier, later) -> later)
            .orElseThrow(
                () -> new RegistryException(RegistryException.NO_SCHEMA, "Schema not found"));
    return RegistryResponse.of(SchemaViews.version(request, latest));
  }

  static RegistryResponse lookUp(RegistryRequest request) {
    Version found =
        request.findInContexts(
            subject -> proposal(request, subject).lookUp(request.flag("deleted")));
    return RegistryResponse.of(SchemaViews.version(request, found));
  }

  static RegistryChange<RegistryResponse> register(RegistryRequest request) {
    String subject = request.subject(1, Operation.WRITE);
    Proposal sent = proposal(request, subject);
    Proposal proposal = sent.tagged();
    RegistryChange<Version> change = proposal.register();
    if (change.grows() && new Modes(request.state).effective(subject).equals(Modes.IMPORT)) {
      // An import chooses ids, which all subjects share.
      request.require(Operation.ALTER_CONFIGS, "");
    }
    return change.map(version ->
        // A client caches a schema that it gets here in place of the one that it has sent.
        RegistryResponse.of(
            !proposal.equals(sent) || proposal.differsFrom(version)
                ? SchemaViews.version(request, version)
                : JsonMappers.object()
                    .put("id", version.id())
                    .put("version", version.number())
                    .put("guid", version.guid().toString())));
  }

  static RegistryResponse compatibility(RegistryRequest request) {
    String subject = request.subject(2, Operation.DESCRIBE);
    Proposal proposal = proposal(request, subject);
    boolean byLevel =
        request.path.size() == 4
            || (request.version(4) < 0
                && request.state.versions(subject).stream().allMatch(Version::deleted));
    List<String> reasons =
        proposal.test(byLevel ? null : request.state.require(subject, request.version(4), false));
    ObjectNode result = JsonMappers.object().put("is_compatible", reasons.isEmpty());
    if (request.flag("verbose")) {
      result.set("messages", RegistryJson.of(reasons));
    }
    return RegistryResponse.of(result);
  }

  /** A reference shows its schema in error messages, and keeps it from being deleted. */
  private static Proposal proposal(RegistryRequest request, String subject) {
    Proposal proposal =
        new Proposal(request.state, subject, request.body(), request.flag("normalize"));
    proposal
        .references()
        .forEach(reference -> request.require(Operation.DESCRIBE, reference.subject()));
    return proposal;
  }

  static RegistryChange<RegistryResponse> delete(RegistryRequest request) {
    return new Deletions(request.state)
        .subject(request.subject(1, Operation.DELETE), request.flag("permanent"))
        .map(numbers -> RegistryResponse.of(RegistryJson.of(numbers)));
  }

  static RegistryChange<RegistryResponse> deleteVersion(RegistryRequest request) {
    return new Deletions(request.state)
        .version(
            request.subject(1, Operation.DELETE), request.version(3), request.flag("permanent"))
        .map(number -> RegistryResponse.of(RegistryJson.of(number)));
  }
}
