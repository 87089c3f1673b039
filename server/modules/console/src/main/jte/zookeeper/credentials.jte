@import io.castellan.server.console.web.TemplateContext
@import io.castellan.server.console.zookeeper.ZooKeeperRoutes
@param TemplateContext page
@param ZooKeeperRoutes.ReturnPath input
@param ZooKeeperRoutes.Identity model
@template.zookeeper.sectionPage(page = page, title = "ZooKeeper credentials", content = @`
  @if(model.principal() != null)
    <section class="card padded narrow">
      <p>Your ZooKeeper requests use <strong class="mono wrap">${model.principal()}</strong>.</p>
      @template.components.actionForm(page = page, action = "/zookeeper/credentials", method = "DELETE", cssClass = "form inline", allowedIfReadOnly = true, content = @`
        <button>Forget credentials</button>
      `)
    </section>
  @endif
  <section class="card padded narrow">
    <h2>${model.principal() == null ? "Enter ZooKeeper credentials" : "Use other credentials"}</h2>
    <p class="muted">Znodes with an ACL need your own credentials; the console never uses the broker's. It keeps yours in memory until your session ends.</p>
    @template.components.actionForm(page = page, action = "/zookeeper/credentials", allowedIfReadOnly = true, content = @`
      <input type="hidden" name="path" value="${input.path()}">
      <label>Scheme
        <select name="scheme"><option value="DIGEST">digest</option><option value="SASL">sasl (DIGEST-MD5)</option></select>
        <small>With digest, ZooKeeper accepts any password. A wrong one just matches no ACL.</small></label>
      <div class="columns">
        <label>User <input name="user" autocomplete="off" required></label>
        <label>Password <input name="password" type="password" autocomplete="off" required></label>
      </div>
      <div class="actions"><button class="primary">Use credentials</button></div>
    `)
  </section>
`)
