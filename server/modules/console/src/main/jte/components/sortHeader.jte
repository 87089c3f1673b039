<%-- A column header that sorts the list by setting the "sort" parameter. --%>
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param String label
@param Enum<?> key
@param boolean active
@param boolean numeric = false
@param boolean ascending = false
<th scope="col" class="${numeric ? "numeric" : null}" aria-sort="${active ? (ascending ? "ascending" : "descending") : null}">
  <a href="${page.link(page.urlWith("sort", key.name().toLowerCase(java.util.Locale.ROOT)))}">${label}</a>
</th>
