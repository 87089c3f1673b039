@import gg.jte.Content
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param String title
@param Content content
<!DOCTYPE html>
<html lang="en">
<head>
  <meta charset="utf-8">
  <meta name="viewport" content="width=device-width, initial-scale=1">
  <meta name="htmx-config" content='{"allowEval":false,"allowScriptTags":false,"includeIndicatorStyles":false,"historyCacheSize":0,"refreshOnHistoryMiss":true,"attributesToSettle":[],"responseHandling":[{"code":"204","swap":false},{"code":"[23]..","swap":true},{"code":"[45]..","swap":true,"error":true}]}'>
  <title>${title} · ${page.clusterName() == null ? "Castellan" : page.clusterName()}</title>
  <link rel="icon" href="${page.asset("logo.svg")}">
  <link rel="stylesheet" href="${page.asset("console.css")}">
  <script src="${page.asset("theme.js")}"></script>
  @if(page.hasAmqp())<script src="${page.asset("amqp-bookmarks.js")}" data-root="${page.link("/amqp")}" data-overview="${page.link(page.isAmqpOnly() ? "/" : "/amqp")}"></script>@endif
  <script src="${page.asset("htmx.min.js")}" defer></script>
  <script src="${page.asset("console.js")}" defer></script>
  <script src="${page.asset("times.js")}" defer></script>
</head>
<body>
<a class="skip-link" href="#main">Skip to content</a>
<header class="sidebar">
  <a class="brand" href="${page.link("/")}"><img src="${page.asset("logo.svg")}" alt="" width="26" height="26">Castellan</a>
  @template.components.clusterMenu(page)
  @if(page.isAuthenticated())
    <nav aria-label="Sections">
      @template.components.navLink(page = page, section = "", label = "Overview")
      @if(page.hasKafka())
        @template.components.navLink(page = page, section = "topics", label = "Topics")
        @template.components.navLink(page = page, section = "groups", label = "Groups")
        @if(page.hasRegistry())@template.components.navLink(page = page, section = "schemas", label = "Schemas")@endif
        @if(page.hasConnect())
          @template.components.navLink(page = page, section = "connectors", label = "Connectors")
        @endif
        @template.components.navLink(page = page, section = "brokers", label = "Brokers")
        @template.components.navLink(page = page, section = "access", label = "Access control")
      @endif
      @if(page.hasZooKeeper())
        @template.components.navLink(page = page, section = "zookeeper", label = "ZooKeeper")
      @elseif(page.isController())
        @template.components.navLink(page = page, section = "zookeeper", subpath = "/sessions", label = "Controller")
      @endif
      @if(page.hasAmqp())
        @if(!page.isAmqpOnly())
          <span class="nav-heading">AMQP</span>
          @template.components.navLink(page = page, section = "amqp", label = "AMQP overview", withSubpages = false)
        @endif
        @template.components.navLink(page = page, section = "amqp/queues", label = "Queues")
        @template.components.navLink(page = page, section = "amqp/exchanges", label = "Exchanges")
        @template.components.navLink(page = page, section = "amqp/connections", label = "Connections")
        @template.components.navLink(page = page, section = "amqp/shovels", label = "Shovels")
        @template.components.navLink(page = page, section = "amqp/admin", subpath = "/vhosts", label = "Administration")
      @endif
    </nav>
  @endif
  <div class="sidebar-footer">
    @if(page.isReadOnly())<span class="badge">Read-only</span>@endif
    @if(page.user() != null)
      <form method="post" action="${page.link("/logout")}">
        <input type="hidden" name="_csrf" value="${page.csrfToken()}">
        <span class="user" title="${page.user()}">${page.user()}</span>
        <button class="link">Log out</button>
      </form>
    @endif
    @if(page.amqpUser() != null)
      <form method="post" action="${page.link("/amqp/logout")}">
        <input type="hidden" name="_csrf" value="${page.csrfToken()}">
        <span class="user" title="${page.amqpUser()}">${page.amqpUser()}</span>
        <button class="link">${page.isAmqpOnly() ? "Log out" : "Log out of AMQP"}</button>
      </form>
    @endif
    <button class="link" id="theme-toggle" type="button">Switch theme</button>
    @if(page.isAuthenticated())<button class="link" id="zone-toggle" type="button" hidden>Use local time</button>@endif
    @if(page.isAuthenticated())<a href="${page.apiLink("/openapi.json")}">API</a>@endif
    <span class="version">${page.version()}</span>
  </div>
</header>
<main id="main" tabindex="-1">
  <div id="connection-status" class="alert error" role="status" hidden></div>
  @if(page.notice() != null)<div class="alert success" role="status">${page.notice()}</div>@endif
  ${content}
</main>
<div id="dialog"></div>
</body>
</html>
