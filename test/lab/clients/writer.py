# The loop of the Python client: one write at a time, and a line of the journal for each acknowledged one.
import itertools
import sys
import time
from datetime import datetime, timezone

from redis.exceptions import RedisError


def write(client, key, name, pause_ms):
    for count in itertools.count():
        value, sent = f"{name}:{count}", time.monotonic() * 1000
        try:
            client.rpush(key, value)
            # With one thread the pool has one connection, and this is the address that it last connected to.
            server, _ = client.connection_pool.master_address
            print(value, sent, time.monotonic() * 1000, server, flush=True)
        except RedisError as error:
            print(datetime.now(timezone.utc).isoformat(), value, repr(error), file=sys.stderr)
        time.sleep(pause_ms / 1000)
