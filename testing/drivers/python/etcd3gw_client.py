"""etcd3gw_client.py PROXY-PORT MEMBER-PORT: writes through etcd3gw without pause.

For each input line it watches a burst of concurrent writes, and prints how many background writes have failed since the last line.
"""
import queue
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from etcd3gw.client import Etcd3Client
from etcd3gw.watch import Watcher

PATIENCE_SECONDS = 120
failures = []


def connect(port=sys.argv[1]):
    client = Etcd3Client(host="127.0.0.1", port=int(port), api_path="/v3/")
    client.session.trust_env = False
    return client


def write():
    client = connect()
    while True:
        try:
            client.put("background", "value")
        except Exception as error:
            print("put failed:", repr(error), file=sys.stderr, flush=True)
            failures.append(error)
        time.sleep(0.02)


def watch_burst(key):
    events = queue.Queue()
    # Not through nginx, which makes chunks of its own.
    watcher = Watcher(connect(sys.argv[2]), key, events.put)
    values = [str(number) * (20_000 if number % 50 == 0 else 1) for number in range(200)]
    with ThreadPoolExecutor(8) as writers:
        list(writers.map(lambda value: connect().put(key, value), values))
    watched = [events.get(timeout=PATIENCE_SECONDS)["kv"]["value"].decode() for _ in values]
    watcher.stop()
    assert sorted(watched) == sorted(values), "the events differ from the writes"


threading.Thread(target=write, daemon=True).start()
for number, _ in enumerate(sys.stdin):
    watch_burst(f"burst{number}")
    print(len(failures), flush=True)
    failures.clear()
