apiVersion: v2
name: etcdx
description: An etcd v3.7 cluster of one, three or five etcdx members
type: application
version: 0.6.0
appVersion: 0.6.0
kubeVersion: ">=1.25.0-0"
annotations:
  # The default of image.repository, which a template cannot read from values.yaml.
  image: etcdx
