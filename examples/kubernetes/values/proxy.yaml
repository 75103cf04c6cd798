# Encrypting proxies in front of an existing etcd cluster.
mode: proxy
proxy:
  upstream: [https://etcd-0.example.com:2379, https://etcd-1.example.com:2379, https://etcd-2.example.com:2379]
