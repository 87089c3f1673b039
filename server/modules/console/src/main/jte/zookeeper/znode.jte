@import io.castellan.server.ops.client.ZnodePaths
@import io.castellan.server.ops.UrlBuilder
@import io.castellan.server.console.web.TemplateContext
@import io.castellan.server.console.zookeeper.ZnodeDetails
@import io.castellan.server.console.zookeeper.ZnodePage
@param TemplateContext page
@param ZnodeDetails.Selection input
@param ZnodePage model
!{ZnodeDetails znode = model.znode();}
@template.zookeeper.sectionPage(page = page, title = model.path() + " · ZooKeeper", content = @`
  <div class="page-header znode-header">
    <nav class="znode-path" aria-label="Path">
      @for(String ancestor : model.ancestors())
        <a href="${page.link(ZnodePage.url(ancestor))}">${ancestor.equals("/") ? "root" : ZnodePaths.name(ancestor)}</a>
      @endfor
      <h2 aria-current="page">${model.path().equals("/") ? "root" : ZnodePaths.name(model.path())}</h2>
      @if(znode != null && znode.stat().ephemeralOwner() != null)<span class="badge accent">Ephemeral</span>@endif
      @if(model.belongsToKafka())<span class="badge warning">Kafka metadata</span>@endif
    </nav>
    <div class="actions">
      <form class="form inline" action="${page.link("/zookeeper")}">
        <input name="path" class="mono" value="${model.path()}" aria-label="Go to path" autocomplete="off" spellcheck="false">
        <button>Go</button>
      </form>
      @if(znode != null && !page.isReadOnly())
        @if(znode.stat().ephemeralOwner() == null)
          <a class="button primary" href="${page.link(UrlBuilder.withParameter("/zookeeper/new", "path", model.path()))}">Create child</a>
        @endif
        @if(model.isDeletable())
          @template.components.actionForm(page = page, action = "/zookeeper/znodes", method = "DELETE", cssClass = "form inline", content = @`
            <input type="hidden" name="path" value="${model.path()}">
            <input type="hidden" name="version" value="${znode.stat().version()}">
            <input type="hidden" name="recursive" value="${String.valueOf(znode.stat().numChildren() > 0)}">
            <button class="danger">${znode.stat().numChildren() > 0 ? "Delete recursively" : "Delete"}</button>
          `)
        @endif
      @endif
    </div>
  </div>
  @if(znode == null)
    <section class="card empty">
      <h2>${model.denied() ? "This znode is protected" : "No such znode"}</h2>
      <p role="alert">${model.problem()}</p>
      @if(model.denied())
        @if(model.principal() != null)<p>You are using ${model.principal()}. ZooKeeper does not report a wrong digest password.</p>@endif
        <div class="actions"><a class="button primary" href="${page.link(UrlBuilder.withParameter("/zookeeper/credentials", "path", model.path()))}">Enter ZooKeeper credentials</a></div>
      @endif
    </section>
  @else
    @template.zookeeper.warnings(znode.warnings())
    <div class="znode-columns">
      <div class="stack">
        @if(znode.data() != null && (znode.stat().dataLength() > 0 || znode.stat().numChildren() == 0))
          @template.zookeeper.data(page = page, znode = znode, format = input.format())
        @endif
        @if(znode.stat().numChildren() > 0)
          @template.zookeeper.children(page = page, input = input, znode = znode)
        @endif
        @if(znode.data() != null && znode.stat().dataLength() == 0 && znode.stat().numChildren() > 0)
          @template.zookeeper.data(page = page, znode = znode, format = input.format())
        @endif
      </div>
      <div class="stack">
        @template.zookeeper.stat(page = page, stat = znode.stat())
        @template.zookeeper.acl(page = page, znode = znode, principal = model.principal())
      </div>
    </div>
  @endif
`)
