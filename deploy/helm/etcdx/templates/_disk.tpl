{{/* The bytes of a Kubernetes quantity, such as 8Gi, 1.5T or 9e9. Anything else gives 0. */}}
{{- define "etcdx.bytes" -}}
{{- $number := regexFind "^[+]?[0-9.]+([eE][+-]?[0-9]+)?" . }}
{{- $decimal := dict "m" 1e-3 "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "E" 1e18 }}
{{- $binary := dict "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50 "Ei" 0x1p60 }}
{{- mulf (float64 $number) (get (merge $decimal $binary) (trimPrefix $number .) | default 0) }}
{{- end }}

{{/* The rule of plannedDiskBytes in src/base/space.ts. It gives 0 if the quota is turned off. */}}
{{- define "etcdx.plannedDiskBytes" -}}
{{- $quota := get (.Values.flags | default dict) "quota-backend-bytes" }}
{{- range .Values.env }}
{{- if eq .name "ETCD_QUOTA_BACKEND_BYTES" }}{{ $quota = $quota | default .value }}{{ end }}
{{- end }}
{{- $bytes := int64 $quota | default 2147483648 }}
{{- if gt $bytes 0 }}{{ mulf 7 $bytes | addf 0x1p30 }}{{ else }}0{{ end }}
{{- end }}

{{/* A claim template cannot be changed, so the default never differs from an installed size. */}}
{{- define "etcdx.storageSize" -}}
{{- $size := (.Values.storage).size }}
{{- if not $size }}
{{- range dig "spec" "volumeClaimTemplates" list (lookup "apps/v1" "StatefulSet" .Release.Namespace (include "etcdx.name" .)) }}
{{- if eq .metadata.name "data" }}{{ $size = .spec.resources.requests.storage }}{{ end }}
{{- end }}
{{- end }}
{{- $size | default "16Gi" }}
{{- end }}
