{{- if .Values.tls.certManager.enabled }}
{{- $name := include "etcdx.name" . }}
{{- $given := .Values.tls.certManager.issuerRef }}
{{- $pods := include "etcdx.perPod" (list . "POD.DOMAIN") | splitList "," }}
{{- $service := printf "%s-client" $name }}
{{- $services := list $service (printf "%s.%s" $service .Release.Namespace) (printf "%s.%s.svc" $service .Release.Namespace) "localhost" }}
{{- $services = append $services (printf "%s.%s.svc.%s" $service .Release.Namespace (.Values.clusterDomain | default "cluster.local")) }}
{{- $services = concat $services (.Values.tls.certManager.extraDnsNames | default list) }}
apiVersion: cert-manager.io/v1
kind: Issuer
{{ include "etcdx.metadata" (list . "-self-signed") }}
spec:
  selfSigned: {}
{{- range $ca := empty $given | ternary (list "peer-ca" "client-ca") (list "peer-ca") }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
{{ include "etcdx.metadata" (list $ (printf "-%s" $ca)) }}
spec:
  isCA: true
  commonName: {{ $name }}-{{ $ca }}
  secretName: {{ $name }}-{{ $ca }}
  duration: 87600h
  # A renewal with the same key leaves the issued certificates valid.
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Never }
  issuerRef: { name: {{ $name }}-self-signed }
---
apiVersion: cert-manager.io/v1
kind: Issuer
{{ include "etcdx.metadata" (list $ (printf "-%s" $ca)) }}
spec:
  ca: { secretName: {{ $name }}-{{ $ca }} }
{{- end }}
{{- $clientIssuer := $given | default (dict "name" (printf "%s-client-ca" $name)) }}
{{- range $role, $hosts := dict "peer" $pods "server" (concat $pods $services) "root" list }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
{{ include "etcdx.metadata" (list $ (printf "-%s" $role)) }}
spec:
  secretName: {{ $name }}-{{ $role }}-tls
  privateKey: { algorithm: ECDSA, size: 256 }
  issuerRef: {{ eq $role "peer" | ternary (dict "name" (printf "%s-peer-ca" $name)) $clientIssuer | toJson }}
  {{- if $hosts }}
  commonName: {{ $name }}-{{ $role }}
  dnsNames: {{ toJson $hosts }}
  {{- if and (eq $role "server") $.Values.tls.certManager.extraIpAddresses }}
  ipAddresses: {{ toJson $.Values.tls.certManager.extraIpAddresses }}
  {{- end }}
  usages: [digital signature, server auth, client auth]
  {{- else }}
  commonName: root
  usages: [digital signature, client auth]
  {{- end }}
{{- end }}
{{- end }}
