<%-- The whole key or value of a record. --%>
@import static io.castellan.server.console.common.NumberAndTimeFormatter.*
@import io.castellan.server.console.messages.RecordFieldDisplayText
@import io.castellan.server.console.messages.KeyValueDisplayFormat
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param String label
@param RecordFieldDisplayText data
@param String downloadUrl
@param String ifNull
<section class="card padded">
  <div class="actions message-heading">
    <h2>${label}</h2>
    @if(data != null)
      @if(data.binary())<span class="badge">Binary</span>@endif
      <span class="muted">${bytes((long) data.sizeBytes())}</span>
      <a class="button small" href="${page.link(downloadUrl)}" aria-label="Download the ${label}">Download</a>
    @endif
  </div>
  @if(data == null)
    <p class="muted">${ifNull}</p>
  @elseif(data.sizeBytes() == 0)
    <p class="muted">Empty.</p>
  @else
    <%-- HTML drops a line break that directly follows a pre tag, so the content is in a code tag. --%>
    <pre tabindex="0" class="${data.format() == KeyValueDisplayFormat.HEX ? "hex-dump" : null}"><code>${data.block()}</code></pre>
    @if(data.truncated())<p class="muted">Only the beginning is shown. The download has all of it.</p>@endif
  @endif
</section>
