# Mounts /etc/garboard in kubeadm's etcd Pod. Give this directory to kubeadm init, join and upgrade as --patches.
spec:
  containers:
    - name: etcd
      volumeMounts:
        - {name: garboard, mountPath: /etc/garboard, readOnly: true}
  volumes:
    - {name: garboard, hostPath: {path: /etc/garboard, type: Directory}}
