apiVersion: v2
name: etcdx
description: An etcd v3.7 cluster of one, three or five etcdx members
type: application
version: 0.11.0
appVersion: 0.11.0
kubeVersion: ">=1.25.0-0"
annotations:
  # For an empty image.repository. In values.yaml, a template could not tell it from a user's value.
  image: etcdx
