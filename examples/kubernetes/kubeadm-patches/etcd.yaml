# Mounts /etc/garboard in kubeadm's etcd Pod, and lets a start take long. Give this directory to kubeadm init, join and upgrade as --patches.
spec:
  containers:
    - name: etcd
      # kubeadm allows 250 s. A restore or a backend swap can take longer, and starts over if it is killed. A member may also wait for days.
      startupProbe: {failureThreshold: 1000000}
      volumeMounts:
        - {name: garboard, mountPath: /etc/garboard, readOnly: true}
  volumes:
    - {name: garboard, hostPath: {path: /etc/garboard, type: Directory}}
