<%-- Chooses the schema of a new key or value. It shows only while the format is Schema. --%>
@import io.castellan.server.console.messages.ProduceForm
@param String label
@param String name
@param String topic
@param ProduceForm.Field field
<div class="message-schema">
  <div class="form inline">
    <label>${label} subject <input name="${name}Subject" autocomplete="off" placeholder="${topic}-${name}"></label>
    <label>${label} schema id <input name="${name}SchemaId" type="number" min="1" placeholder="Latest" value="${field.schemaId()}"></label>
    <label>${label} message (Protobuf) <input name="${name}Message" autocomplete="off" placeholder="The first" value="${field.message()}"></label>
  </div>
  @if(field.schema() != null)
    <details><summary>Write JSON that matches this schema</summary><pre tabindex="0"><code>${field.schema()}</code></pre></details>
  @else
    <small>Write JSON that matches the schema.</small>
  @endif
</div>
