<%-- One link of a <nav class="tabs">. --%>
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param String href
@param String label
@param boolean withSubpages = false
<a href="${page.link(href)}" aria-current="${page.path().equals(href) || (withSubpages && page.path().startsWith(href + "/")) ? "page" : null}">${label}</a>
