{{- $name := include "etcdx.name" . }}
{{- range $suffix := list "" "-controller" }}
---
apiVersion: v1
kind: ServiceAccount
{{ include "etcdx.metadata" (list $ $suffix (empty $suffix | ternary $.Values.serviceAccount dict)) }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ include "etcdx.metadata" (list $ $suffix) }}
rules:
  - { apiGroups: [""], resources: [configmaps], resourceNames: [{{ toYaml $name }}], verbs: [get, patch] }
  - { apiGroups: [""], resources: [configmaps], resourceNames: [{{ $name }}-state], verbs: [get, create, patch, delete] }
  - { apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ toYaml $name }}], verbs: [get] }
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames: [{{ include "etcdx.perPod" (list $ "data-POD") }}]
    verbs: [get]
  {{- if $suffix }}
  {{- $pods := include "etcdx.perPod" (list $ "POD") }}
  - { apiGroups: [apps], resources: [statefulsets/scale], resourceNames: [{{ toYaml $name }}], verbs: [get, patch] }
  - { apiGroups: [""], resources: [pods], resourceNames: [{{ $pods }}], verbs: [get, delete] }
  - { apiGroups: [""], resources: [pods/eviction], resourceNames: [{{ $pods }}], verbs: [create] }
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ include "etcdx.metadata" (list $ $suffix) }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ print $name $suffix | toYaml }} }
subjects:
  - { kind: ServiceAccount, name: {{ print $name $suffix | toYaml }}, namespace: {{ $.Release.Namespace | quote }} }
{{- end }}
