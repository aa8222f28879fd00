"""redis-py with a timeout of one second and no retries. Counts in three threads until stdin ends."""
import os
import sys
import threading
import time

import redis

client = redis.Redis.from_url(sys.argv[1], socket_timeout=1)
is_over = threading.Event()


def count(key):
    number = 0
    while not is_over.is_set():
        number += 1
        assert client.incr(key) == number
        time.sleep(0.01)


def watch(key):
    number = 0
    while not is_over.is_set():
        number += 1
        assert client.transaction(lambda pipe: (pipe.multi(), pipe.incr(key)), key) == [number]
        time.sleep(0.01)


def fail(args):
    threading.__excepthook__(args)
    os._exit(1)


threading.excepthook = fail
# While there is no primary, a new connection could not ask for notifications.
for connection in [client.connection_pool.get_connection() for _ in range(3)]:
    client.connection_pool.release(connection)
for number, work in enumerate([count, count, watch], 1):
    threading.Thread(target=work, args=[f"py:{number}"]).start()
print("ready", flush=True)
sys.stdin.read()
is_over.set()
