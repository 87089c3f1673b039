@import io.castellan.server.console.web.WebConsoleTemplateContext
@param WebConsoleTemplateContext page
@param String section
@param String label
<a href="${page.link("/" + section)}" aria-current="${page.section().equals(section) ? "page" : null}">${label}</a>
