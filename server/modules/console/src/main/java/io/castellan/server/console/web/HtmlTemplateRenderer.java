package io.castellan.server.console.web;

import gg.jte.ContentType;
import gg.jte.TemplateEngine;
import gg.jte.output.StringOutput;
import io.castellan.server.ops.client.ClusterConnectionConfig;
import java.util.HashMap;
import java.util.Map;

/**
 * Renders the console's jte templates, which the build compiles to Java. They escape every value
 * for the HTML context that it appears in. Thread-safe.
 */
final class HtmlTemplateRenderer {
  /** The package that the build generates the templates into. */
  private static final String TEMPLATE_PACKAGE = "io.castellan.server.console.templates";

  private final TemplateEngine engine =
      TemplateEngine.createPrecompiled(
          null, ContentType.Html, HtmlTemplateRenderer.class.getClassLoader(), TEMPLATE_PACKAGE);
  private final ClusterConnectionConfig cluster;
  private final Cookies cookies;

  HtmlTemplateRenderer(ClusterConnectionConfig cluster, Cookies cookies) {
    this.cluster = cluster;
    this.cookies = cookies;
  }

  WebResponse render(
      WebRequest request,
      UserSession session,
      int status,
      String template,
      Map<String, Object> values) {
    String notice = request.isFromHtmx() ? null : cookies.notice(request);
    Map<String, Object> parameters = new HashMap<>(values);
    parameters.put("page", new TemplateContext(cluster, request, session, notice));
    StringOutput output = new StringOutput();
    engine.render(template, parameters, output);
    WebResponse response = WebResponse.html(status, output.toString());
    return notice == null ? response : response.cookie(cookies.clearNotice(request));
  }
}
