@param String value
<label>ACL entries <textarea name="acl" class="mono" rows="3" spellcheck="false" required>${value}</textarea>
  <small>One scheme:id:permissions on each line, with letters for <b>c</b>reate, <b>d</b>elete, <b>r</b>ead, <b>w</b>rite and <b>a</b>dmin.
    <code>auth::cdrwa</code> names your own credentials. A masked digest entry keeps its hash.</small></label>
