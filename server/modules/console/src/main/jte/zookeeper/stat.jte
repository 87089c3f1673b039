@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.ops.UrlBuilder
@import io.castellan.server.console.zookeeper.ZnodeStat
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param ZnodeStat stat
<section class="card" aria-label="Stat">
  <div class="toolbar"><h2>Stat</h2></div>
  <dl class="properties znode-body">
    <dt>Created</dt><dd>@template.components.time(epochMs = stat.ctimeMs() == 0 ? null : stat.ctimeMs())</dd>
    <dt>Modified</dt><dd>@template.components.time(epochMs = stat.mtimeMs() == 0 ? null : stat.mtimeMs())</dd>
    <dt>Data version</dt><dd>${stat.version()}</dd>
    <dt>Child version</dt><dd>${stat.cversion()}</dd>
    <dt>ACL version</dt><dd>${stat.aversion()}</dd>
    <dt>Children</dt><dd>${number(stat.numChildren())}</dd>
    <dt title="The transaction that created the znode">czxid</dt><dd class="mono">${stat.czxid()}</dd>
    <dt title="The transaction that last changed its data">mzxid</dt><dd class="mono">${stat.mzxid()}</dd>
    <dt title="The transaction that last created or deleted a child">pzxid</dt><dd class="mono">${stat.pzxid()}</dd>
    @if(stat.ephemeralOwner() != null)
      <dt>Owner session</dt><dd class="mono"><a href="${page.link(UrlBuilder.withParameter("/zookeeper/sessions", "search", stat.ephemeralOwner()))}">${stat.ephemeralOwner()}</a></dd>
    @endif
  </dl>
</section>
