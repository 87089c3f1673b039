<%-- messages.js continues a search or a live tail by requesting this page again and taking its rows. --%>
@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.ops.UrlBuilder
@import io.castellan.server.console.messages.MessageBrowserPage
@import io.castellan.server.console.messages.MessageBrowserQuery
@import io.castellan.server.console.messages.MessageBrowserQuery.Start
@import io.castellan.server.ops.topics.InternalTopics
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param MessageBrowserQuery input
@param MessageBrowserPage model
!{String path = UrlBuilder.path("topics", input.topic(), "messages");}
!{boolean live = input.start() == Start.LIVE;}
!{boolean newestFirst = live || input.start() == Start.NEWEST;}
!{Start browseStart = live ? Start.NEWEST : input.start();}
!{String firstUrl = UrlBuilder.withParameter(input.url(path, input.start()), "limit", input.limit());}
@template.topics.topicPage(page = page, topic = input.topic(), content = @`
  <link rel="stylesheet" href="${page.asset("messages.css")}">
  <script src="${page.asset("json.js")}" defer></script>
  <script src="${page.asset("messages.js")}" defer></script>
  <script src="${page.asset("messages-export.js")}" defer></script>
  @template.messages.selection(page = page, path = path, input = input, partitions = model.partitions())
  <div id="message-warnings" class="alert warning" role="status" hidden="${model.warnings().isEmpty()}">@for(String warning : model.warnings())<div data-lasting="${MessageBrowserPage.isLasting(warning) ? "true" : null}">${warning}</div>@endfor</div>
  <div id="message-unstable" class="alert accent" hidden="${model.progress().unstable() == 0}">
    An open transaction hides the last ${count(model.progress().unstable(), "offset")}, as it does from read_committed consumers.
  </div>
  @if(model.keyPartition() != null)
    <div class="alert accent">
      Only partition ${model.keyPartition()} is read, because the topic's records are partitioned by key.
      <a class="underlined" href="${page.link(UrlBuilder.withParameter(firstUrl, "allPartitions", true))}">Search all partitions</a>
    </div>
  @endif
  <div id="export-panel" class="alert message-export" hidden>
    <span id="export-status" role="status"></span>
    <button id="export-cancel" type="button" class="small">Cancel</button>
  </div>
  <section id="messages" class="card" data-tail="${String.valueOf(live)}" data-cursor="${model.cursor()}" data-limit="${model.limit()}"
           data-scanned="${model.progress().scanned()}" data-remaining="${model.progress().remaining()}" data-skipped="${model.progress().skipped()}">
    <div class="toolbar">
      <h2>${live ? "Live" : newestFirst ? "Newest first" : "Oldest first"}</h2>
      @if(live)
        <button id="tail-toggle" type="button">Pause</button>
      @else
        <a class="button" href="${page.link(input.url(path, Start.LIVE))}">Live tail</a>
      @endif
      <details class="message-menu">
        <summary class="button">Export</summary>
        <div class="card padded">
          <p class="muted">Exports the selected records, up to 100,000 records or 100 MiB. Keys and values are decoded unless you show them as text or hex.</p>
          <div class="actions">
            <button type="button" data-export="jsonl" data-topic="${input.topic()}" data-url="${page.link(input.url("/api/v1" + path + "/export/jsonl", browseStart) + "&decode=true")}">JSON Lines</button>
            <button type="button" data-export="csv" data-topic="${input.topic()}" data-url="${page.link(input.url("/api/v1" + path + "/export/csv", browseStart) + "&decode=true")}">CSV</button>
          </div>
        </div>
      </details>
      @if(!page.isReadOnly() && !InternalTopics.contains(page.servers(), input.topic()))<a class="button" href="${page.link(path + "/new")}">Produce a message</a>@endif
    </div>
    <div id="search-progress" class="toolbar" hidden>
      <progress aria-label="Search progress"></progress>
      <span id="search-status" class="muted" role="status"></span>
      <button id="search-toggle" type="button" class="small" hidden="${live}">Stop</button>
    </div>
    <div id="message-table" class="table-scroll" tabindex="0" hidden="${model.messages().isEmpty()}">
      <table>
        <thead>
        <tr><th scope="col">Offset</th><th scope="col">Partition</th><th scope="col">Timestamp (<span data-zone-name>UTC</span>)</th><th scope="col">Key</th><th scope="col" class="message-value">Value</th><th scope="col">Headers</th></tr>
        </thead>
        <tbody id="message-rows">
        @for(var message : model.messages())
          <tr>
            <th scope="row">
              <a class="message-link" href="${page.link(input.formats().addTo(path + UrlBuilder.path(message.partition(), message.offset())))}" aria-label="Offset ${message.offset()} of partition ${message.partition()}">${message.offset()}</a>
              @template.messages.transaction(message.transaction())
            </th>
            <td>${message.partition()}</td>
            <td>@template.components.time(epochMs = message.timestamp(), text = message.time())</td>
            @if(message.problem() != null)
              <td colspan="3" class="wrap"><span class="badge warning">Unreadable</span> ${message.problem()}</td>
            @else
              <td class="message-key">@template.messages.preview(message.key())</td>
              <td class="message-value">
                @if(message.value() == null)<span class="badge">Tombstone</span>@else@template.messages.preview(message.value())@endif
              </td>
              <td class="message-headers">
                @for(var header : message.headers().stream().limit(2).toList())
                  <div class="mono"><bdi class="muted">${header.name()}</bdi>@if(header.value() != null)=${header.value().inline()}@endif</div>
                @endfor
                !{int unlisted = message.headerCount() - Math.min(2, message.headers().size());}
                @if(unlisted > 0)<span class="badge">+${number(unlisted)}</span>@endif
              </td>
            @endif
          </tr>
        @endfor
        </tbody>
      </table>
    </div>
    <div id="message-empty" class="empty" hidden="${!model.messages().isEmpty() || model.progress().remaining() > 0}">
      @if(live)
        <h2>Waiting for messages</h2>
        <p>New records${input.hasFilter() ? " that match the filter" : ""} appear here as they are produced.</p>
      @elseif(input.cursor() != null)
        <h2>No more messages</h2>
        <p>The previous page had the last of the selected records.</p>
      @elseif(input.hasFilter())
        <h2>No matching messages</h2>
        <p>None of the records that were read matches every filter.</p>
      @elseif(input.until() != null)
        <h2>No messages in this period</h2>
        <p>Choose an earlier start or a later end.</p>
      @elseif(input.start() == Start.OFFSET || input.start() == Start.TIME)
        <h2>No messages from here on</h2>
        <p>Choose an earlier ${input.start() == Start.TIME ? "time" : "offset"}, or read from the newest.</p>
      @else
        <h2>No messages</h2>
        <p>Nothing has been committed to this ${input.partition() == null ? "topic" : "partition"} yet, or retention has deleted it.</p>
      @endif
    </div>
    @if(!live)
      <nav class="pager" aria-label="Pages">
        <span class="muted">
          <output id="message-count">${count(model.messages().size(), "record")}</output>@if(model.approximateOrder()). Not all partitions fit into one request, so the order across partitions is approximate.@endif
        </span>
        @if(input.cursor() != null)<a class="button" href="${page.link(firstUrl)}">First page</a>@endif
        <a id="next-page" class="button" rel="next" href="${page.link(UrlBuilder.withParameter(firstUrl, "cursor", model.cursor()))}" hidden="${model.progress().remaining() == 0}">${newestFirst ? "Older" : "Newer"}</a>
      </nav>
    @endif
  </section>
`)
