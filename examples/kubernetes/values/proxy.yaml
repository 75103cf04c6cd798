# Proxies in front of an existing etcd cluster. Needs their client certificate for it:
#   kubectl create secret generic RELEASE-upstream --from-file=ca.crt --from-file=tls.crt --from-file=tls.key
mode: proxy
# Set it to true once every API server uses the proxies. A direct client of etcd cannot read what they encrypt.
encryption: {enabled: false}
proxy:
  upstream: [https://etcd-0.example.com:2379, https://etcd-1.example.com:2379, https://etcd-2.example.com:2379]
