{{- /*
The only write to the values, and only inside a parent chart. The published chart's image.repository is empty,
but a parent's templates may read it. Helm renders them after this file, unless they are nested deeper.
*/}}
{{- if and (contains "/charts/" .Template.BasePath) (not .Values.image.repository) }}
{{- $_ := set .Values.image "isDefault" true }}
{{- $_ := set .Values.image "repository" .Chart.Annotations.image }}
{{- end }}
