@import io.castellan.server.ops.client.ZnodePaths
@import io.castellan.server.console.web.TemplateContext
@import io.castellan.server.console.zookeeper.ZnodeDataEncoding
@import io.castellan.server.console.zookeeper.ZnodePage
@import io.castellan.server.console.zookeeper.ZooKeeperRoutes
@param TemplateContext page
@param ZooKeeperRoutes.ZnodePath input
@param ZooKeeperRoutes.Identity model
@template.layout(page = page, title = "Create znode", content = @`
  <header class="page-header"><div><a class="breadcrumb" href="${page.link(ZnodePage.url(input.path()))}">ZooKeeper</a><h1>Create znode</h1></div></header>
  <section class="card padded narrow">
    @if(page.isReadOnly())<p>The console is read-only.</p>@endif
    @template.components.actionForm(page = page, action = "/zookeeper/znodes", content = @`
      <label>Path <input name="path" class="mono" value="${ZnodePaths.child(input.path(), "")}" autocomplete="off" spellcheck="false" required>
        <small>Append the name of the new znode.</small></label>
      <label class="checkbox"><input type="checkbox" name="sequential" value="true"> Append a sequence number to the name</label>
      <label class="checkbox"><input type="checkbox" name="createParents" value="true"> Create missing parents</label>
      <label>Data <textarea name="data" class="mono" rows="6" spellcheck="false"></textarea></label>
      <div class="actions">@template.zookeeper.encodingField(ZnodeDataEncoding.TEXT_LF)</div>
      @template.zookeeper.aclField("world:anyone:cdrwa")
      @if(model.principal() != null)<p class="muted">You are ${model.principal()}. A znode does not inherit its parent's ACL.</p>@endif
      <div class="actions"><button class="primary">Create znode</button><a class="button" href="${page.link(ZnodePage.url(input.path()))}">Cancel</a></div>
    `)
  </section>
`)
