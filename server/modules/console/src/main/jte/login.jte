@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param String action
@param String hint
@param String next
@param Boolean acceptsPasswords
@param Boolean acceptsTokens
@template.layout(page = page, title = "Log in", content = @`
  <section class="card padded login">
    <h1>${page.clusterName() == null ? "Log in" : "Log in to " + page.clusterName()}</h1>
    <p class="muted">${hint}</p>
    @if(acceptsPasswords)
      @template.components.actionForm(page = page, action = action, allowedIfReadOnly = true, content = @`
        <input type="hidden" name="next" value="${next}">
        <label>User name <input name="user" autocomplete="username" autocapitalize="off" required autofocus></label>
        <label>Password <input name="secret" type="password" autocomplete="current-password" required></label>
        <button class="primary">Log in</button>
      `)
    @endif
    @if(acceptsTokens)
      @template.components.actionForm(page = page, action = action, allowedIfReadOnly = true, content = @`
        <input type="hidden" name="next" value="${next}">
        <label>OAuth access token <input name="secret" type="password" autocomplete="off" required></label>
        <button class="${acceptsPasswords ? null : "primary"}">Log in with a token</button>
      `)
    @endif
  </section>
`)
