package io.castellan.server.console.web;

import org.jspecify.annotations.Nullable;

/**
 * A read-only HTTP route of the web console. It serves JSON, and also an HTML page if it is given a
 * template.
 *
 * @param <O> the response type: a Java record that is written as JSON and passed to the template,
 *     or {@link FileDownloadResponse}
 */
public final class QueryRoute<I extends Record, O extends Record> extends Route<I> {
  private final Class<O> outputType;
  private final RouteHandler<I, O> handler;
  private @Nullable String template;
  private boolean inApi = true;

  QueryRoute(
      String method,
      String path,
      String summary,
      Class<I> inputType,
      Class<O> outputType,
      RouteHandler<I, O> handler) {
    super(method, path, summary, inputType);
    this.outputType = outputType;
    this.handler = handler;
  }

  /**
   * Serves this route as an HTML page in addition to its JSON endpoint. The page's template may
   * declare the parameters {@code page} (the {@link TemplateContext}), {@code input} and {@code
   * model} (the handler's result).
   */
  public QueryRoute<I, O> page(String templateName) {
    template = templateName;
    return this;
  }

  /**
   * Serves the route only as an HTML page, with no JSON endpoint. An example is a page that shows
   * an empty form.
   */
  public QueryRoute<I, O> pageOnly(String templateName) {
    inApi = false;
    return page(templateName);
  }

  /** Serves a download only to the pages that link to it. */
  public void withoutApi() {
    inApi = false;
  }

  @Override
  boolean isInApi() {
    return inApi;
  }

  @Override
  boolean isInUi() {
    return template != null || outputType == FileDownloadResponse.class;
  }

  Class<O> outputType() {
    return outputType;
  }

  RouteHandler<I, O> handler() {
    return handler;
  }

  @Nullable String template() {
    return template;
  }
}
