{{- $values := .Values.tls.certManager | default dict -}}
{{- $issuer := $values.issuerRef | default dict -}}
{{- if $values.enabled -}}
{{- $name := include "castellan.fullname" . -}}
{{- $duration := $values.duration | default "2160h" -}}
{{- $hours := trimSuffix "h" $duration | atoi -}}
{{- /* The CA is renewed when this much of its life is left, so no certificate outlives the ca.crt beside it. */ -}}
{{- $caHalfLife := 43800 -}}
{{- $domain := printf "%s.svc.%s" .Release.Namespace .Values.clusterDomain -}}

{{- if not .Values.tls.enabled -}}
{{- fail "tls.certManager.enabled is true, but tls.enabled is false, so nothing would be encrypted. Set tls.enabled=true" -}}
{{- end -}}
{{- if .Values.tls.existingSecret -}}
{{- fail "tls.certManager.enabled is true, and tls.existingSecret is set too. Remove one of them" -}}
{{- end -}}
{{- if and (not $issuer.name) (or $issuer.kind $issuer.group) -}}
{{- fail "tls.certManager.issuerRef has no name. Name your issuer, or remove issuerRef to get a CA from the chart" -}}
{{- end -}}
{{- if and (eq ($issuer.group | default "cert-manager.io") "cert-manager.io") (not (has ($issuer.kind | default "Issuer") (list "Issuer" "ClusterIssuer"))) -}}
{{- fail "tls.certManager.issuerRef.kind must be Issuer or ClusterIssuer. For an external issuer, also set its group" -}}
{{- end -}}
{{- if ge ($values.renewBefore | default "0h" | trimSuffix "h" | atoi) $hours -}}
{{- fail (printf "tls.certManager.renewBefore must be shorter than the duration of %s" $duration) -}}
{{- end -}}
{{- if and (not $issuer.name) (gt $hours $caHalfLife) -}}
{{- fail (printf "tls.certManager.duration could outlast the chart's CA. Set at most %dh" $caHalfLife) -}}
{{- end -}}
{{- if and .Values.external.enabled (not .Values.external.hosts) (not $values.ipAddresses) -}}
{{- fail "external.hosts is empty, so the pods advertise their nodes' addresses, which the certificate would lack. Set external.hosts, or list the nodes in tls.certManager.ipAddresses" -}}
{{- end -}}

{{- $names := list (print "*." (include "castellan.podDomain" .)) -}}
{{- if include "castellan.dedicatedControllers" . }}{{ $names = append $names (print "*." (include "castellan.controllerDomain" .)) }}{{ end -}}
{{- $services := list $name (print $name "-headless") -}}
{{- if ((.Values.console).tls).enabled }}{{ $services = append $services (print $name "-console") }}{{ end -}}
{{- range $services -}}
{{- $names = concat $names (list . (print . "." $.Release.Namespace) (print . "." $.Release.Namespace ".svc") (print . "." $domain)) -}}
{{- end -}}
{{- $addresses := $values.ipAddresses | default list -}}
{{- if .Values.external.enabled -}}
{{- range concat .Values.external.hosts .Values.external.loadBalancerIPs -}}
{{- if regexMatch "^[0-9.]+$|:" . }}{{ $addresses = append $addresses . }}{{ else }}{{ $names = append $names . }}{{ end -}}
{{- end -}}
{{- end -}}
apiVersion: cert-manager.io/v1
kind: Certificate
{{ include "castellan.metadata" (list . $name) }}
spec:
  secretName: {{ include "castellan.tlsSecret" . }}
  commonName: {{ $name }}
  dnsNames:
    {{- concat $names ($values.dnsNames | default list) | uniq | toYaml | nindent 4 }}
  {{- with $addresses }}
  ipAddresses:
    {{- uniq . | toYaml | nindent 4 }}
  {{- end }}
  duration: {{ $duration }}0m0s
  {{- with $values.renewBefore }}
  renewBefore: {{ . }}0m0s
  {{- end }}
  # With tls.clientAuth, the release's own clients present this certificate.
  usages: [digital signature, key encipherment, server auth, client auth]
  privateKey: {algorithm: RSA, size: 2048, encoding: PKCS8, rotationPolicy: Always}
  issuerRef:
    name: {{ $issuer.name | default (print $name "-ca") | quote }}
    kind: {{ $issuer.kind | default "Issuer" | quote }}
    group: {{ $issuer.group | default "cert-manager.io" | quote }}
{{- if not $issuer.name }}
---
apiVersion: cert-manager.io/v1
kind: Issuer
{{ include "castellan.metadata" (list . (print $name "-selfsigned")) }}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
{{ include "castellan.metadata" (list . (print $name "-ca")) }}
spec:
  isCA: true
  secretName: {{ $name }}-certificate-authority
  commonName: {{ $name }}-ca
  subject:
    organizationalUnits: [{{ .Release.Namespace | quote }}]
  duration: {{ mul 2 $caHalfLife }}h0m0s
  renewBefore: {{ $caHalfLife }}h0m0s
  # With the same key and subject, the old and the renewed ca.crt verify the same certificates, so pods and clients may have either.
  privateKey: {algorithm: RSA, size: 4096, rotationPolicy: Never}
  issuerRef: {name: {{ $name }}-selfsigned, kind: Issuer, group: cert-manager.io}
---
apiVersion: cert-manager.io/v1
kind: Issuer
{{ include "castellan.metadata" (list . (print $name "-ca")) }}
spec:
  ca: {secretName: {{ $name }}-certificate-authority}
{{- end }}
{{- else if and $issuer.name (not .Values.tls.existingSecret) -}}
{{- fail "tls.certManager.issuerRef is set, but tls.certManager.enabled is false. Set it and tls.enabled to true" -}}
{{- end }}
