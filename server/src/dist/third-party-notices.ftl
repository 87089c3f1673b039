Third-party notices

Castellan ships the following libraries, unmodified, in lib/ and below it. Each remains under its own license. The
texts are in licenses/, in a file named after the group, and the notices in NOTICE. Source code is available from each project's
site, and from Maven repositories under the coordinates below. Where several licenses are listed, see the project's terms
for how they apply.
<#list dependencyMap as entry>
<#assign library = entry.getKey()/>

${library.groupId}:${library.artifactId}:${library.version}
<#if library.url??>
  Project: ${library.url}
</#if>
<#if library.organization?? && library.organization.name??>
  Authors: ${library.organization.name}
</#if>
<#list library.licenses as license>
  License: ${license.name}<#if license.url??> (${license.url})</#if>
</#list>
</#list>
