<%-- The heading and the tabs that the ZooKeeper pages share. --%>
@import gg.jte.Content
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param String title
@param Content content
!{String section = page.isController() ? "Controller" : "ZooKeeper";}
@template.layout(page = page, title = title, content = @`
  <link rel="stylesheet" href="${page.asset("zookeeper.css")}">
  <header class="page-header"><h1>${section}</h1></header>
  @if(page.isController())<p class="muted">This node's controller is an embedded ZooKeeper server, and the brokers are its clients.</p>@endif
  <nav class="tabs" aria-label="${section}">
    @if(page.hasZooKeeper())
      @template.components.tab(page = page, href = "/zookeeper", label = "Znodes")
    @endif
    @template.components.tab(page = page, href = "/zookeeper/sessions", label = "Sessions")
    @template.components.tab(page = page, href = "/zookeeper/watches", label = "Watches")
    @template.components.tab(page = page, href = "/zookeeper/ephemerals", label = "Ephemerals")
    @if(page.hasZooKeeper())
      @template.components.tab(page = page, href = "/zookeeper/ensemble", label = "Ensemble")
      @template.components.tab(page = page, href = "/zookeeper/credentials", label = "Credentials")
    @endif
  </nav>
  ${content}
`)
