"""patroni_client.py HOST:PORT...: for each input line, points Patroni's etcd client at the first member, and prints its leader's name."""
import sys

from patroni.dcs import get_dcs

hosts = sys.argv[1:]
dcs = get_dcs({"scope": "db", "name": "observer", "ttl": 120, "loop_wait": 1, "retry_timeout": 50, "etcd3": {"hosts": hosts}})
for _ in sys.stdin:
    dcs._client.set_base_uri("http://" + hosts[0])
    dcs.refresh_lease()
    print(dcs.get_cluster().leader.name, flush=True)
