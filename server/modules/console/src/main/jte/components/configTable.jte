<%-- The config of a topic or a broker, with the keys that were set explicitly first. --%>
@import java.util.Comparator
@import java.util.List
@import io.castellan.server.ops.client.ConfigResource
@import io.castellan.server.ops.client.ConfigUnits
@import io.castellan.server.ops.UrlBuilder
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param ConfigResource resource
@param List<ConfigResource.ConfigEntry> configs
<section class="card">
  <div class="toolbar">
    <input type="search" placeholder="Filter keys" aria-label="Filter keys" data-filter-rows="#configs">
  </div>
  <div class="table-scroll" tabindex="0">
    <table id="configs">
      <thead><tr><th scope="col">Key</th><th scope="col">Value</th><th scope="col">Source</th><th scope="col"><span class="visually-hidden">Actions</span></th></tr></thead>
      <tbody>
      @for(var config : configs.stream().sorted(Comparator.comparing(ConfigResource.ConfigEntry::source)).toList())
        !{String url = page.path() + UrlBuilder.path(config.name());}
        <tr data-filter-text="${config.name()}">
          <th scope="row"><span class="mono wrap">${config.name()}</span>@if(config.help() != null)<span class="help">${config.help()}</span>@endif</th>
          <td class="mono wrap">
            @if(config.sensitive())<span class="muted">hidden</span>
            @elseif(config.value() == null)<span class="muted">not set</span>
            @elseif(config.value().isEmpty())<span class="muted">empty</span>
            @elseif(config.readableValue() != null)${config.readableValue()} <span class="help">${config.value()}</span>
            @else${config.value()}@endif
          </td>
          <td>
            @if(config.source() == ConfigResource.Source.DEFAULT)
              <span class="muted">Default</span>
            @else
              <span class="badge ${resource.isSetHere(config) ? "accent" : ""}">${switch (config.source()) {
                case TOPIC -> "Topic";
                case DYNAMIC_BROKER -> "Broker";
                case DYNAMIC_CLUSTER -> "All brokers";
                default -> "Config file";
              }}</span>
            @endif
          </td>
          <td class="row-actions">
            @if(!config.readOnly() && !page.isReadOnly())
              <details class="row-editor">
                <summary class="button small" aria-label="Edit ${config.name()}">Edit</summary>
                @template.components.actionForm(page = page, action = url, method = "PUT", cssClass = "form inline", content = @`
                  <input name="value" type="${config.sensitive() ? "password" : "text"}" value="${config.value()}" aria-label="Value of ${config.name()}" autocomplete="off">
                  <button class="primary">Save</button>
                `)
                @if(ConfigUnits.example(config.name()) != null)<small class="help">A number, or a value such as ${ConfigUnits.example(config.name())}</small>@endif
                @if(resource.isSetHere(config))
                  @template.components.actionForm(page = page, action = url, method = "DELETE", cssClass = "form inline", content = @`
                    <button class="link">Reset to the default</button>
                  `)
                @endif
              </details>
            @endif
          </td>
        </tr>
      @endfor
      </tbody>
    </table>
  </div>
</section>
