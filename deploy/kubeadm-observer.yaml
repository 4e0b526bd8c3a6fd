# An observer of kubeadm's etcd, as a static pod on one control plane node.
# docs/reference/observer.md#with-kubeadm has the steps.
apiVersion: v1
kind: Pod
metadata:
  name: etcdx-observer
  namespace: kube-system
  # kubeadm takes pods with the label component=etcd for members.
  labels: { app.kubernetes.io/name: etcdx-observer }
spec:
  hostNetwork: true
  containers:
    - name: observer
      image: etcdx
      imagePullPolicy: IfNotPresent
      command:
        - etcdx
        - observe
        - --data-dir=/var/lib/etcdx-observer
        # The host of this node's etcd, which its peer certificate names.
        - --peer-url=https://ADDRESS:2390
        - --peer-cert-file=/pki/peer.crt
        - --peer-key-file=/pki/peer.key
        - --peer-trusted-ca-file=/pki/ca.crt
        - --listen-metrics-urls=http://127.0.0.1:2391
      env:
        - { name: ETCDCTL_ENDPOINTS, value: "https://ADDRESS:2379" }
        - { name: ETCDCTL_CACERT, value: /pki/ca.crt }
        - { name: ETCDCTL_CERT, value: /pki/peer.crt }
        - { name: ETCDCTL_KEY, value: /pki/peer.key }
      # A liveness probe would interrupt a long first copy.
      readinessProbe:
        httpGet: { host: 127.0.0.1, port: 2391, path: /health }
        timeoutSeconds: 10
      resources:
        requests: { cpu: 50m, memory: 256Mi }
        limits: { memory: 1Gi }
      securityContext:
        allowPrivilegeEscalation: false
        capabilities: { drop: [ALL] }
        seccompProfile: { type: RuntimeDefault }
      volumeMounts:
        - { name: data, mountPath: /var/lib/etcdx-observer }
        # Single files, because the directory has the CA's key.
        - { name: pki, subPath: ca.crt, mountPath: /pki/ca.crt, readOnly: true }
        - { name: pki, subPath: peer.crt, mountPath: /pki/peer.crt, readOnly: true }
        - { name: pki, subPath: peer.key, mountPath: /pki/peer.key, readOnly: true }
  volumes:
    # Mount a file system of its own here, so that the observer cannot fill or slow etcd's disk.
    - { name: data, hostPath: { path: /var/lib/etcdx-observer, type: Directory } }
    - { name: pki, hostPath: { path: /etc/kubernetes/pki/etcd, type: Directory } }
