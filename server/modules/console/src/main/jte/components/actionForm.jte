<%-- A form that runs an action route. A failure appears inside it, so the user's input is kept. --%>
@import gg.jte.Content
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param String action
@param String method = "POST"
@param String cssClass = "form"
@param boolean allowedIfReadOnly = false
@param String target = "find .form-feedback"
@param Content content
@if(allowedIfReadOnly || !page.isReadOnly())
  <form class="${cssClass}" method="post" action="${page.link(action)}" hx-post="${page.link(action)}" hx-target="${target}" hx-sync="this:drop">
    <input type="hidden" name="_csrf" value="${page.csrfToken()}">
    <input type="hidden" name="_method" value="${method}">
    ${content}
    <div class="form-feedback" aria-live="polite"></div>
  </form>
@endif
