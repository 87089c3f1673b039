@import io.castellan.server.console.zookeeper.ZnodeDataEncoding
@param ZnodeDataEncoding selected
<label>The data is written as
  <select name="encoding">
    <option value="TEXT_LF" selected="${selected == ZnodeDataEncoding.TEXT_LF}">Text with LF line endings</option>
    <option value="TEXT_CRLF" selected="${selected == ZnodeDataEncoding.TEXT_CRLF}">Text with CRLF line endings</option>
    <option value="HEX" selected="${selected == ZnodeDataEncoding.HEX}">Hex</option>
    <option value="BASE64">Base64</option>
  </select>
</label>
