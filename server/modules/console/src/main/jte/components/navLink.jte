@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param String section
@param String label
@param String subpath = ""
<a href="${page.link("/" + section + subpath)}" aria-current="${page.section().equals(section) ? "page" : null}">${label}</a>
