<%-- Offers a preferred leader election if it would change a leader. --%>
@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param int partitions
@if(partitions > 0)
  <section class="card padded">
    <h2>Preferred leaders</h2>
    <p>The preferred leader of ${count(partitions, "partition")} is in sync but is not the leader. An election moves the leadership and copies no data.</p>
    @template.components.actionForm(page = page, action = "/brokers/leader-elections", cssClass = "form inline", content = @`
      <button class="primary">Elect preferred leaders</button>
    `)
  </section>
@endif
