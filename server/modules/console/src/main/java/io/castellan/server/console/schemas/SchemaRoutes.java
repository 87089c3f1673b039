package io.castellan.server.console.schemas;

import io.castellan.server.console.web.RouteTable;
import io.castellan.server.ops.UrlBuilder;

/** The pages and API endpoints that show a schema registry, and add versions to it. */
public final class SchemaRoutes {
  private static final String SUBJECT = "/schemas/subjects/{subject}";

  private SchemaRoutes() {}

  /** Registers the routes of the Schemas section. */
  public static void addTo(RouteTable routes, RegistryAccess registry) {
    routes
        .query(
            "/schemas",
            "List the subjects of the schema registry",
            SubjectList.Search.class,
            SubjectList.class,
            (session, input) -> SubjectList.fetch(registry.client(session), input))
        .page("schemas/list.jte");
    routes
        .query(
            "/schemas/ids/{id}",
            "Show the schema with an id",
            SchemaDetails.Selection.class,
            SchemaDetails.class,
            (session, input) -> SchemaDetails.fetch(registry.client(session), input))
        .page("schemas/id.jte");
    routes
        .query(
            SUBJECT,
            "Show a version of a subject",
            SubjectDetails.Selection.class,
            SubjectDetails.class,
            (session, input) -> SubjectDetails.fetch(registry.client(session), input))
        .page("schemas/subject.jte");
    routes
        .query(
            SUBJECT + "/diff",
            "Compare two versions of a subject",
            VersionComparison.Selection.class,
            VersionComparison.class,
            (session, input) -> VersionComparison.fetch(registry.client(session), input))
        .page("schemas/compare.jte");
    routes
        .query(
            SUBJECT + "/check",
            "Show the form that checks a change",
            SubjectDetails.Selection.class,
            SubjectDetails.class,
            (session, input) -> SubjectDetails.fetch(registry.client(session), input))
        .pageOnly("schemas/check.jte");
    routes
        .postQuery(
            SUBJECT + "/check",
            "Check whether a schema could be a subject's next version",
            SchemaCheck.Proposal.class,
            SchemaCheck.class,
            (session, input) -> SchemaCheck.fetch(registry.client(session), input))
        .page("schemas/verdict.jte");
    routes
        .action(
            "POST",
            SUBJECT + "/versions",
            "Register a subject's next version",
            NewSchemaVersion.class,
            (session, input) -> input.register(registry, session))
        .describedAs(input -> "Register a version of subject " + input.subject())
        .thenShow(input -> UrlBuilder.path("schemas", "subjects", input.subject()));
  }
}
