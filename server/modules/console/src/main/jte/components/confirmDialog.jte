<%-- Asks before a destructive action. Its form repeats the original request. --%>
@import java.util.List
@import java.util.Map
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param String description
@param String consequences
@param Map<String, List<String>> fields
<dialog open aria-labelledby="dialog-title">
  <form method="post" action="${page.link(page.path())}" hx-post="${page.link(page.path())}" hx-target="find .form-feedback" hx-sync="this:drop">
    <h2 id="dialog-title">${description}?</h2>
    @if(page.clusterName() != null)<p><span class="badge accent">Cluster ${page.clusterName()}</span></p>@endif
    <p>${consequences}</p>
    @for(var field : fields.entrySet())
      @for(String value : field.getValue())
        <input type="hidden" name="${field.getKey()}" value="${value}">
      @endfor
    @endfor
    <div class="form-feedback" aria-live="polite"></div>
    <div class="actions">
      <button type="button" data-close-dialog autofocus>Cancel</button>
      <button class="danger solid">Confirm</button>
    </div>
  </form>
</dialog>
