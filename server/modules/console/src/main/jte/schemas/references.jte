<%-- The entry of a <dl class="properties"> that links to the schemas that one uses. --%>
@import java.util.List
@import io.castellan.server.ops.UrlBuilder
@import io.castellan.server.console.web.TemplateContext
@import io.castellan.server.schemas.SchemaReference
@param TemplateContext page
@param List<SchemaReference> references
@if(!references.isEmpty())
  <dt>References</dt>
  <dd>
    @for(var reference : references)
      <div><code>${reference.name()}</code>: <a href="${page.link(UrlBuilder.path("schemas", "subjects", reference.subject()) + "?version=" + reference.version())}">${reference.subject()}, version ${reference.version()}</a></div>
    @endfor
  </dd>
@endif
