<%-- Content that is reloaded from the same page every few seconds. The id must be unique. alsoRefresh is the #id of an element outside it. --%>
@import gg.jte.Content
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param String id = "live"
@param int seconds = 5
@param String cssClass = "stack"
@param String alsoRefresh = null
@param Content content
<div id="${id}" class="${cssClass}" data-live hx-get="${page.link(page.url())}" hx-trigger="every ${seconds}s" hx-select="#${id}" hx-select-oob="${alsoRefresh}" hx-swap="outerHTML" hx-sync="this:drop" hx-disinherit="*">
  ${content}
</div>
