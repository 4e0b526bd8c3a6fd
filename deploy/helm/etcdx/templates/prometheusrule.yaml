{{- with .Values.prometheusRule }}
{{- if .enabled }}
{{- $job := .job | default (printf "%s/%s" $.Release.Namespace (include "etcdx.name" $)) }}
{{- $up := printf "up{job=%q}" $job }}
{{- $rules := (first ($.Files.Get "alerts.yml" | fromYaml).groups).rules }}
{{- range $rules }}
{{- $expr := replace `job=~".*etcd.*"` (printf "job=%q" $job) .expr }}
{{- $_ := set . "expr" (printf "(%s) and on (job) %s" $expr $up) }}
{{- end }}
{{- $annotations := dict "summary" (printf "%s has no targets" $job) "runbook_url" "docs/alerts.md#etcdtargetsmissing" }}
{{- $missing := dict "alert" "EtcdTargetsMissing" "expr" (printf "absent(%s)" $up) "for" "3m" "labels" (dict "severity" "critical") "annotations" $annotations }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
{{ include "etcdx.metadata" (list $ "" .) }}
spec:
  groups:
    - name: etcdx
      rules:
        {{- range append $rules $missing }}
        {{- $_ := set .labels "namespace" $.Release.Namespace }}
        {{- $_ := set .annotations "runbook_url" (print ($.Values.prometheusRule.runbookPrefix | default "") .annotations.runbook_url) }}
        - {{ toJson . }}
        {{- end }}
{{- end }}
{{- end }}
