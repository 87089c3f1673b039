@import io.castellan.server.console.web.TemplateContext
@import io.castellan.server.console.zookeeper.ZnodeDataEncoding
@import io.castellan.server.console.zookeeper.ZnodeEditForm
@import io.castellan.server.console.zookeeper.ZnodePage
@param TemplateContext page
@param ZnodeEditForm model
@template.layout(page = page, title = "Edit " + model.path(), content = @`
  <header class="page-header"><div><a class="breadcrumb" href="${page.link(ZnodePage.url(model.path()))}">ZooKeeper</a><h1>Edit ${model.path()}</h1></div></header>
  <section class="card padded">
    @if(page.isReadOnly())<p>The console is read-only.</p>@endif
    @template.components.actionForm(page = page, action = "/zookeeper/data", method = "PUT", content = @`
      <input type="hidden" name="path" value="${model.path()}">
      <input type="hidden" name="version" value="${model.version()}">
      <%-- An HTML parser drops the first line break in a text area, which must not be the data's. --%>
      <label>Data <textarea name="data" class="mono" rows="16" spellcheck="false" autocomplete="off" autofocus>&#10;${model.data()}</textarea>
        <small>This is version ${model.version()}. Saving fails if the znode has changed in the meantime.
          @if(!model.canBeText())It is shown as hex because it is binary or has mixed line endings.
          @elseif(model.encoding() == ZnodeDataEncoding.HEX)<a href="${page.link(page.urlWith("hex", null))}">Reload as text</a>
          @else<a href="${page.link(page.urlWith("hex", "true"))}">Reload as hex</a>@endif
        </small></label>
      <div class="actions">@template.zookeeper.encodingField(model.encoding())</div>
      <div class="actions"><button class="primary">Save data</button><a class="button" href="${page.link(ZnodePage.url(model.path()))}">Cancel</a></div>
    `)
  </section>
`)
