@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import java.util.Locale
@import io.castellan.server.ops.UrlBuilder
@import io.castellan.server.console.web.TemplateContext
@import io.castellan.server.console.zookeeper.ZnodeDataView
@import io.castellan.server.console.zookeeper.ZnodeDetails
@param TemplateContext page
@param ZnodeDetails znode
@param ZnodeDataView.Format format
!{ZnodeDataView view = ZnodeDataView.of(znode.data(), format);}
!{boolean isEmpty = view.content().isEmpty();}
<section class="card" aria-label="Data">
  <div class="toolbar">
    <h2>Data <small>${bytes((long) znode.stat().dataLength())}</small></h2>
    @if(!isEmpty)
      <nav class="formats" aria-label="Format">
        @for(var option : view.available())
          <a href="${page.link(page.urlWith("format", option.name().toLowerCase(Locale.ROOT)))}" aria-current="${option == view.format() ? "true" : null}">${option.label()}</a>
        @endfor
      </nav>
    @endif
    @if(!znode.data().masked())
      @if(!isEmpty)<a class="button small" href="${page.link(UrlBuilder.withParameter("/zookeeper/data", "path", znode.path()))}">Download</a>@endif
      @if(!page.isReadOnly())<a class="button small" href="${page.link(UrlBuilder.withParameter("/zookeeper/edit", "path", znode.path()))}">Edit data</a>@endif
    @endif
  </div>
  <div class="stack znode-body">
    @if(isEmpty)
      <p class="muted">This znode has no data.</p>
    @else
      <%-- An HTML parser drops the first line break in a pre element, which must not be the data's. --%>
      <pre id="znode-data" class="${view.format() == ZnodeDataView.Format.HEX ? "hex-dump" : null}" tabindex="0">&#10;${view.content()}</pre>
    @endif
    @if(view.truncated())<p class="muted">This is only the beginning. Download the data to see all of it.</p>@endif
    @if(znode.data().masked())<p class="muted">Kafka's secrets are masked, so this znode cannot be edited here.</p>@endif
  </div>
</section>
