// Kubernetes' published modules, whose `.proto` files scripts/gen-kubernetes.ts reads. Nothing of them
// is built or a part of etcdx.
module etcdx.invalid/kubernetes

go 1.27.0

require (
	k8s.io/api v0.38.0
	k8s.io/apiextensions-api v0.38.0
	k8s.io/apimachinery v0.38.0
	k8s.io/kube-aggregator v0.38.0
)
