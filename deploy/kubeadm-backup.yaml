# The continuous backup of kubeadm's etcd, as a static pod on one control plane node.
# docs/reference/continuous-backup.md#with-kubeadm has the steps.
apiVersion: v1
kind: Pod
metadata:
  name: etcdx-backup
  namespace: kube-system
  # kubeadm takes pods with the label component=etcd for members.
  labels: { app.kubernetes.io/name: etcdx-backup }
spec:
  hostNetwork: true
  containers:
    - name: backup
      image: etcdx
      imagePullPolicy: IfNotPresent
      command:
        - etcdx
        - backup
        - --data-dir=/var/lib/etcdx-backup
        - --listen-metrics-urls=http://127.0.0.1:2392
      env:
        # Add the other control plane nodes, so that it goes on while this node's etcd is down.
        - { name: ETCDCTL_ENDPOINTS, value: "https://127.0.0.1:2379" }
        - { name: ETCDCTL_CACERT, value: /pki/ca.crt }
        - { name: ETCDCTL_CERT, value: /pki/client.crt }
        - { name: ETCDCTL_KEY, value: /pki/client.key }
      # No liveness probe: a restart does not help while the cluster is down.
      readinessProbe:
        httpGet: { host: 127.0.0.1, port: 2392, path: /health }
        timeoutSeconds: 10
      resources:
        requests: { cpu: 50m, memory: 256Mi }
        limits: { memory: 1Gi }
      securityContext:
        allowPrivilegeEscalation: false
        capabilities: { drop: [ALL] }
        seccompProfile: { type: RuntimeDefault }
      volumeMounts:
        - { name: data, mountPath: /var/lib/etcdx-backup }
        # Single files, because the directory has the CA's key. kubeadm renews them in place.
        - { name: pki, subPath: ca.crt, mountPath: /pki/ca.crt, readOnly: true }
        - { name: pki, subPath: healthcheck-client.crt, mountPath: /pki/client.crt, readOnly: true }
        - { name: pki, subPath: healthcheck-client.key, mountPath: /pki/client.key, readOnly: true }
  volumes:
    # Mount a file system of its own here, so that the backups cannot fill or slow etcd's disk.
    - { name: data, hostPath: { path: /var/lib/etcdx-backup, type: Directory } }
    - { name: pki, hostPath: { path: /etc/kubernetes/pki/etcd, type: Directory } }
