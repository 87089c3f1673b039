<%-- The whole key or value of a record. --%>
@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.ops.records.KeyValueDisplayFormat
@import io.castellan.server.console.messages.RecordFieldDisplayText
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param String label
@param RecordFieldDisplayText data
@param String parameter
@param KeyValueDisplayFormat format
@param String downloadUrl
@param String ifNull
!{var decoding = data == null ? null : data.decoding();}
<section class="card padded ${data == null ? "message-null" : ""}">
  <div class="actions message-heading">
    <h2>${label}</h2>
    @if(data != null)
      @if(data.binary() || format.isScalar())
        <div class="formats" role="group" aria-label="Read the ${label} as">
          @for(KeyValueDisplayFormat scalar : KeyValueDisplayFormat.values())
            @if(scalar.fits(data.sizeBytes()))<a aria-current="${scalar == format ? "true" : null}" href="${page.link(page.urlWith(parameter, scalar.parameter()))}">${scalar.label()}</a>@endif
          @endfor
        </div>
      @endif
      @if(!data.isDecoded())
        @if(data.binary())<span class="badge">Binary</span>@endif
      @elseif(!format.fits(data.sizeBytes()))
        <span class="badge">${decoding.format()}</span>
      @endif
      @if(decoding != null && decoding.schemaId() != null)
        @if(decoding.schemaMissing())<span>Schema ${decoding.schemaId()}</span>@else<a href="${page.link("/schemas/ids/" + decoding.schemaId())}">Schema ${decoding.schemaId()}</a>@endif
      @endif
      <span class="muted">${bytes((long) data.sizeBytes())}</span>
      <a class="button small" href="${page.link(downloadUrl)}" aria-label="Download the ${label}">Download</a>
    @endif
  </div>
  @if(decoding != null && decoding.problem() != null)
    <div class="alert warning">${decoding.problem()}@if(decoding.schemaMissing()) This is what can be read without the schema.@endif</div>
  @endif
  @if(data == null)
    <p class="muted">${ifNull}</p>
  @elseif(data.sizeBytes() == 0 && !data.isDecoded())
    <p class="muted">Empty.</p>
  @else
    <%-- HTML drops a line break that directly follows a pre tag, so the content is in a code tag. --%>
    <pre tabindex="0" class="${data.format() == KeyValueDisplayFormat.HEX ? "hex-dump" : null}"><code data-json="${data.format() == KeyValueDisplayFormat.JSON}">${data.block()}</code></pre>
    @if(data.truncated())<p class="muted">Only the beginning is shown. The download has all of it.</p>@endif
  @endif
</section>
