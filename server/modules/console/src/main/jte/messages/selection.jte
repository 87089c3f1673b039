<%-- The form that selects records. Its fields are the page's query parameters. --%>
@import io.castellan.server.console.messages.MessageBrowserQuery
@import io.castellan.server.console.messages.MessageBrowserQuery.Start
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param String path
@param MessageBrowserQuery input
@param int partitions
<form class="card padded message-selection" method="get" action="${page.link(path)}" role="search">
  <div class="form inline">
    <label>Read from
      <select name="from">
        <option value="newest" selected="${input.start() == Start.NEWEST}">Newest</option>
        <option value="oldest" selected="${input.start() == Start.OLDEST}">Oldest</option>
        <option value="offset" selected="${input.start() == Start.OFFSET}">An offset</option>
        <option value="time" selected="${input.start() == Start.TIME}">A time</option>
        <option value="live" selected="${input.start() == Start.LIVE}">Live</option>
      </select>
    </label>
    <label class="for-offset">Offset <input name="offset" type="number" min="0" value="${input.offset()}"></label>
    <label class="for-time">Time (UTC) <input name="time" type="datetime-local" step="0.001" value="${input.localTime()}"></label>
    <label>Partition <input name="partition" type="number" min="0" max="${partitions - 1}" placeholder="All ${partitions}" value="${input.partition()}"></label>
    @template.messages.formatField(label = "Show key as", name = "keyView", selected = input.formats().key())
    @template.messages.formatField(label = "Show value as", name = "view", selected = input.formats().value())
    <label class="checkbox"><input type="checkbox" name="uncommitted" value="true" checked="${input.uncommitted()}" data-submit-on-change> Include aborted and open transactions</label>
  </div>
  <div class="form inline">
    <label class="filter">Value contains <input name="value" type="search" maxlength="200" value="${input.value()}"></label>
    <label class="filter">Key contains <input name="key" type="search" maxlength="200" value="${input.key()}"></label>
    <label class="filter">Header contains <input name="header" type="search" maxlength="200" placeholder="name=value" value="${input.header()}"></label>
    <button class="primary">Search</button>
  </div>
  <details open="${input.hasAdvancedFilter()}">
    <summary>More filters</summary>
    <div class="form">
      <label>Expression
        <input name="where" class="mono" maxlength="500" autocomplete="off" spellcheck="false" placeholder='value.status == "FAILED" && value.total > 100' value="${input.where()}">
        <small>A condition in CEL on <code>key</code>, <code>value</code>, <code>headers</code>, <code>partition</code>, <code>offset</code> and <code>timestamp</code>, such as <code>headers["source"] == "web" || value.items.exists(i, i.count > 5)</code>.</small>
      </label>
      <div class="form inline">
        <label class="filter">Key is exactly <input name="exactKey" maxlength="500" value="${input.exactKey()}"></label>
        <label class="filter">Key or value matches <input name="regex" maxlength="200" spellcheck="false" placeholder="A regular expression" value="${input.regex()}"></label>
        <label>Until (UTC) <input name="until" type="datetime-local" step="0.001" value="${input.localUntil()}"></label>
      </div>
    </div>
  </details>
</form>
