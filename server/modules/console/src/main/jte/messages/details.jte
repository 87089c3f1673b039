@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import java.util.List
@import io.castellan.server.ops.UrlBuilder
@import io.castellan.server.ops.records.KeyValueDisplayFormat
@import io.castellan.server.console.messages.DisplayedRecord
@import io.castellan.server.console.messages.SingleKafkaRecordReader
@import io.castellan.server.ops.records.TransactionStatus
@import io.castellan.server.ops.topics.InternalTopics
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param SingleKafkaRecordReader.Selection input
@param DisplayedRecord model
!{String list = UrlBuilder.path("topics", input.topic(), "messages");}
!{String path = list + UrlBuilder.path(model.partition(), model.offset());}
!{String position = "?partition=" + model.partition() + "&offset=" + model.offset();}
@template.topics.topicPage(page = page, topic = input.topic(), content = @`
  <link rel="stylesheet" href="${page.asset("messages.css")}">
  <script src="${page.asset("json.js")}" defer></script>
  <%-- messages.js also shows this element in the list. --%>
  <div id="message" class="stack">
    <section class="card padded">
      <div class="actions message-heading">
        <h2>Partition ${model.partition()}, offset ${model.offset()}</h2>
        <nav class="formats" aria-label="Show as">
          @for(KeyValueDisplayFormat view : List.of(KeyValueDisplayFormat.JSON, KeyValueDisplayFormat.TEXT, KeyValueDisplayFormat.HEX))
            !{boolean current = view == input.formats().value() && view == input.formats().key();}
            <a aria-current="${current ? "true" : null}" href="${page.link(path + "?view=" + view.parameter())}">${view.label()}</a>
          @endfor
        </nav>
        <a href="${page.link(input.formats().addTo(list + position))}">Browse from here</a>
        <a class="message-page" href="${page.link(page.url())}">Open as a page</a>
      </div>
      @if(model.problem() != null)
        <div class="alert warning">${model.problem()}</div>
      @else
        <dl class="properties">
          <dt>Timestamp</dt>
          <dd>@if(model.timestamp() == null)None @else@template.components.time(epochMs = model.timestamp(), text = model.time() + " UTC") <span class="muted">(${model.timestampType()}, ${model.timestamp()})</span>@endif</dd>
          <dt>Compression</dt><dd>${model.compression()}</dd>
          @if(model.transaction() != TransactionStatus.NONE)
            <dt>Transaction</dt>
            <dd>@if(model.transaction() == TransactionStatus.COMMITTED)<span class="badge ok">Committed</span>@endif @template.messages.transaction(model.transaction())</dd>
          @endif
        </dl>
        @if(!page.isReadOnly() && !InternalTopics.contains(page.servers(), input.topic()))
          <details class="message-copy">
            <summary>Send again or copy</summary>
            @template.components.actionForm(page = page, action = path + "/copy", cssClass = "form inline", content = @`
              <label>To topic <input name="toTopic" value="${input.topic()}" autocomplete="off" required></label>
              <label>To partition <input name="toPartition" type="number" min="0" placeholder="Automatic"></label>
              <label class="checkbox"><input type="checkbox" name="keepTimestamp" value="true"> Keep the timestamp</label>
              <button class="primary">Send a copy</button>
              <a class="button" href="${page.link(input.formats().addTo(list + "/new" + position))}">Edit and send</a>
            `)
          </details>
        @endif
      @endif
    </section>
    @if(model.problem() == null)
      @template.messages.field(page = page, label = "Key", data = model.key(), parameter = "keyView", format = input.formats().key(), downloadUrl = path + "/key", ifNull = "The key is null.")
      @template.messages.field(page = page, label = "Value", data = model.value(), parameter = "view", format = input.formats().value(), downloadUrl = path + "/value", ifNull = "The value is null, so this record is a tombstone.")
      <section class="card">
        <div class="toolbar">
          <h2>Headers</h2>
          <span class="muted">@if(model.headers().size() < model.headerCount())${number(model.headers().size())} of @endif${count(model.headerCount(), "header")}</span>
        </div>
        @if(!model.headers().isEmpty())
          <div class="table-scroll" tabindex="0">
            <table class="message-header-table">
              <thead><tr><th scope="col">Name</th><th scope="col" class="message-value">Value</th></tr></thead>
              <tbody>
              @for(var header : model.headers())
                <tr><th scope="row" class="mono wrap">${header.name()}</th><td>@template.messages.preview(header.value())</td></tr>
              @endfor
              </tbody>
            </table>
          </div>
        @endif
      </section>
    @endif
  </div>
`)
