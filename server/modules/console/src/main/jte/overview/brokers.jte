@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.ops.UrlBuilder
@import io.castellan.server.ops.health.BrokerHealth
@import io.castellan.server.console.overview.KafkaClusterSummary
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param KafkaClusterSummary kafka
<section class="card brokers" aria-labelledby="brokers-title">
  <div class="toolbar"><h2 id="brokers-title">Brokers</h2><a href="${page.link("/brokers")}" aria-label="Broker details">Details</a></div>
  <div class="table-scroll" tabindex="0">
    <table>
      <thead>
      <tr>
        <th scope="col">Broker</th><th scope="col">State</th><th scope="col">Address</th>
        <th scope="col" class="numeric">Leaders</th><th scope="col" class="numeric">Replicas</th><th scope="col">Disk</th>
      </tr>
      </thead>
      <tbody>
      @for(BrokerHealth broker : kafka.brokers())
        <tr>
          <th scope="row">
            <a href="${page.link(broker.fenced() && broker.replicas() == 0 ? "/brokers/quorum" : UrlBuilder.path("brokers", broker.id()))}" aria-label="Broker ${broker.id()}">${broker.id()}</a>
            @if(Integer.valueOf(broker.id()).equals(kafka.controllerId()))<span class="badge accent">Controller</span>@endif
          </th>
          <td>
            @if(broker.status() == BrokerHealth.Status.UP)<span class="badge ok">Up</span>
            @elseif(broker.status() == BrokerHealth.Status.DOWN)<span class="badge error">${broker.fenced() ? "Fenced" : "Down"}</span>
            @else<span class="badge error">Unreachable</span>@endif
          </td>
          <td class="mono">${broker.address() == null ? "–" : broker.address()}@if(broker.rack() != null) <span class="badge" title="Rack">${broker.rack()}</span>@endif</td>
          <td class="numeric">${number(broker.leaders())}</td>
          <td class="numeric">${number(broker.replicas())}</td>
          <td>@template.components.diskUse(broker.diskUsedPercent())</td>
        </tr>
      @endfor
      </tbody>
    </table>
  </div>
</section>
