@import io.castellan.server.ops.UrlBuilder
@import io.castellan.server.console.connect.ConnectorDetails
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param ConnectorDetails model
!{String url = UrlBuilder.path("connectors", model.name());}
!{boolean isHalted = model.status().state().equals("PAUSED") || model.status().state().equals("STOPPED");}
@template.layout(page = page, title = model.name(), content = @`
  @template.components.live(page = page, content = @`
    <header class="page-header">
      <div><a class="breadcrumb" href="${page.link("/connectors")}">Connectors</a><h1>${model.name()}</h1></div>
      <div class="actions">
        @if(model.hasFailed())
          @template.components.actionForm(page = page, action = url + "/restart", cssClass = "form inline", content = @`
            <input type="hidden" name="onlyFailed" value="true">
            <button class="primary">Restart what failed</button>
          `)
        @endif
        @template.components.actionForm(page = page, action = url + (isHalted ? "/resume" : "/pause"), cssClass = "form inline", content = @`
          <button>${isHalted ? "Resume" : "Pause"}</button>
        `)
        @template.components.actionForm(page = page, action = url + "/restart", cssClass = "form inline", content = @`
          <button>Restart all</button>
        `)
      </div>
    </header>
    @template.components.warnings(model.warnings())
    @template.connect.failure(subject = "The connector", status = model.status())
    @for(var task : model.tasks())@template.connect.failure(subject = "Task " + task.id(), status = task.status())@endfor
    <dl class="stats">
      <div><dt>State</dt><dd>@template.connect.state(model.status().state())</dd></div>
      @template.components.stat(label = "Tasks running", value = model.tasks().stream().filter(task -> task.status().state().equals("RUNNING")).count() + " of " + model.tasks().size())
      @template.components.stat(label = "Type", value = model.type())
      @template.components.stat(label = "Worker", value = model.status().worker())
    </dl>
    @if(!model.tasks().isEmpty())
      <section class="card">
        <div class="table-scroll" tabindex="0">
          <table>
            <thead><tr><th scope="col">Task</th><th scope="col">State</th><th scope="col">Worker</th><th scope="col"><span class="visually-hidden">Actions</span></th></tr></thead>
            <tbody>
            @for(var task : model.tasks())
              <tr>
                <th scope="row">${task.id()}</th>
                <td>@template.connect.state(task.status().state())</td>
                <td class="mono">${task.status().worker()}</td>
                <td class="row-actions">
                  @template.components.actionForm(page = page, action = url + "/tasks/" + task.id() + "/restart", cssClass = "form inline", content = @`
                    <button class="small" aria-label="Restart task ${task.id()}">Restart</button>
                  `)
                </td>
              </tr>
            @endfor
            </tbody>
          </table>
        </div>
      </section>
    @endif
    @if(!model.config().isEmpty())
      <section class="card">
        <div class="toolbar"><h2>Config</h2></div>
        <div class="table-scroll" tabindex="0">
          <table>
            <thead><tr><th scope="col">Key</th><th scope="col">Value</th></tr></thead>
            <tbody>
            @for(var entry : model.config().entrySet())
              <tr><th scope="row" class="mono wrap">${entry.getKey()}</th><td class="mono wrap">${entry.getValue()}</td></tr>
            @endfor
            </tbody>
          </table>
        </div>
      </section>
    @endif
  `)
`)
