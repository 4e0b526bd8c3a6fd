apiVersion: v2
name: etcdx
description: An etcd v3.7 cluster of one, three or five etcdx members
type: application
version: 0.6.0
appVersion: 0.6.0
kubeVersion: ">=1.25.0-0"
annotations:
  # The default image. It is not in values.yaml, where a template could not tell it from a user's value.
  image: etcdx
