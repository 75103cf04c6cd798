# Garboard as a service. Keys are the names of the flags, as in etcd's configuration file; "garboard server --help" lists
# them. Restart the service after a change: systemctl restart garboard
name: default
data-dir: /var/lib/garboard

# For other machines to reach it, listen on an address of this one, over TLS:
#   listen-client-urls: https://10.0.0.1:2379,https://127.0.0.1:2379
#   advertise-client-urls: https://10.0.0.1:2379
#   client-transport-security:
#     cert-file: /etc/garboard/server.crt
#     key-file: /etc/garboard/server.key
#     client-cert-auth: true
#     trusted-ca-file: /etc/garboard/ca.crt
# A cluster of several machines then needs peer-transport-security too: see systemd.md.
listen-client-urls: http://127.0.0.1:2379
advertise-client-urls: http://127.0.0.1:2379
listen-peer-urls: http://127.0.0.1:2380
initial-advertise-peer-urls: http://127.0.0.1:2380
# Looked at when the data directory is empty. For a cluster of several machines, name all members here before the first start.
initial-cluster: default=http://127.0.0.1:2380

# Health and metrics without TLS, for probes and for Prometheus.
listen-metrics-urls: http://127.0.0.1:2381

# Values to encrypt, and backups: see encryption.md and backup-restore.md.
#encryption-config: /etc/garboard/encryption.yaml
#backup-config: /etc/garboard/backup.yaml
