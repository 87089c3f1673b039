<%-- One link of a <nav class="tabs">. --%>
@import io.castellan.server.console.web.PageContext
@param PageContext page
@param String href
@param String label
<a href="${href}" aria-current="${page.path().equals(href) ? "page" : null}">${label}</a>
