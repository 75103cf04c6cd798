# A kube-apiserver with Garboard as its native sidecar. Set the image, and create the Secrets first: docs/chart-reference.md#deploy-the-sidecar.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: garboard}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 16Gi}}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: garboard}
data:
  encryption.yaml: |
    keyService: {provider: local, keyFile: /etc/garboard/keys/kek}
    administrators: [admin]
---
apiVersion: v1
kind: Pod
metadata: {name: garboard}
spec:
  automountServiceAccountToken: false
  # A Service named etcd or garboard would set variables that look like flags.
  enableServiceLinks: false
  terminationGracePeriodSeconds: 90
  securityContext:
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    fsGroup: 65532
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}
  initContainers:
    - name: garboard
      image: registry.example.com/garboard:TAG
      # Starts before the API server, and stops after it.
      restartPolicy: Always
      args:
        - server
        # With a --backup-config, a lost volume is restored by itself.
        - --self-managed
        - --backend=lmdb
        - --data-dir=/var/lib/garboard/main
        - --encryption-config=/etc/garboard/config/encryption.yaml
        - --listen-client-urls=https://127.0.0.1:2379
        - --advertise-client-urls=https://127.0.0.1:2379
        - --client-cert-auth
        - --cert-file=/etc/garboard/store/tls.crt
        - --key-file=/etc/garboard/store/tls.key
        - --trusted-ca-file=/etc/garboard/store/ca.crt
        - --listen-peer-urls=https://127.0.0.1:2380
        - --initial-advertise-peer-urls=https://127.0.0.1:2380
        - --peer-client-cert-auth
        - --peer-cert-file=/etc/garboard/peer/tls.crt
        - --peer-key-file=/etc/garboard/peer/tls.key
        - --peer-trusted-ca-file=/etc/garboard/peer/ca.crt
        - --listen-metrics-urls=http://0.0.0.0:2381
      # An hour, because a change of backend converts the data first.
      startupProbe: {httpGet: {path: "/readyz?exclude=encryption", port: 2381}, periodSeconds: 2, timeoutSeconds: 15, failureThreshold: 1800}
      livenessProbe: {httpGet: {path: /livez, port: 2381}, timeoutSeconds: 15, failureThreshold: 8}
      readinessProbe: {httpGet: {path: "/readyz?strict", port: 2381}, timeoutSeconds: 15}
      resources: {requests: {cpu: 250m}, limits: {memory: 1Gi}}
      securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
      volumeMounts:
        - {name: data, mountPath: /var/lib/garboard}
        - {name: tmp, mountPath: /tmp}
        - {name: config, mountPath: /etc/garboard/config}
        - {name: keys, mountPath: /etc/garboard/keys}
        - {name: store, mountPath: /etc/garboard/store}
        - {name: peer, mountPath: /etc/garboard/peer}
  containers:
    - name: kube-apiserver
      image: registry.k8s.io/kube-apiserver:v1.34.3
      command: [kube-apiserver]
      args:
        - --etcd-servers=https://127.0.0.1:2379
        - --etcd-cafile=/etc/garboard/store/ca.crt
        - --etcd-certfile=/etc/garboard/store/tls.crt
        - --etcd-keyfile=/etc/garboard/store/tls.key
        # A store that is only slow must not fail the liveness probe.
        - --etcd-healthcheck-timeout=14s
        - --tls-cert-file=/etc/apiserver/tls.crt
        - --tls-private-key-file=/etc/apiserver/tls.key
        - --client-ca-file=/etc/apiserver/ca.crt
        - --authorization-mode=Node,RBAC
        - --enable-admission-plugins=NodeRestriction
        - --service-account-issuer=https://kubernetes.default.svc
        - --service-account-key-file=/etc/apiserver/sa.key
        - --service-account-signing-key-file=/etc/apiserver/sa.key
        - --service-cluster-ip-range=10.96.0.0/16
        # Without it, open watches hold a stop up for a minute.
        - --shutdown-watch-termination-grace-period=2s
      ports: [{name: https, containerPort: 6443}]
      startupProbe: {httpGet: {scheme: HTTPS, path: /livez, port: 6443}, timeoutSeconds: 15, failureThreshold: 30}
      # Includes the store: kube-apiserver reads --etcd-cafile only when it starts.
      livenessProbe: {httpGet: {scheme: HTTPS, path: /livez, port: 6443}, timeoutSeconds: 15, failureThreshold: 12}
      readinessProbe: {httpGet: {scheme: HTTPS, path: /readyz, port: 6443}, timeoutSeconds: 15}
      resources: {requests: {cpu: 250m}, limits: {memory: 2Gi}}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        # The image's binary has this file capability, and exec fails without it.
        capabilities: {drop: [ALL], add: [NET_BIND_SERVICE]}
      volumeMounts:
        - {name: store, mountPath: /etc/garboard/store}
        - {name: apiserver, mountPath: /etc/apiserver}
  volumes:
    - {name: data, persistentVolumeClaim: {claimName: garboard}}
    - {name: tmp, emptyDir: {}}
    - {name: config, configMap: {name: garboard}}
    - {name: keys, secret: {secretName: garboard-keys, defaultMode: 0440}}
    - {name: store, secret: {secretName: garboard-store, defaultMode: 0440}}
    - {name: peer, secret: {secretName: garboard-peer, defaultMode: 0440}}
    - {name: apiserver, secret: {secretName: garboard-apiserver, defaultMode: 0440}}
