"""RQ, and Celery with a chord, with their defaults at a URL. Runs one round for each line on stdin."""
import logging
import os
import subprocess
import sys
import time

import redis
from celery import Celery, chord
from rq import Queue

url = os.environ.setdefault("JOBS_URL", sys.argv[-1])
app = Celery("jobs", broker=url, backend=url)
client = redis.Redis.from_url(url)


@app.task(name="square")
def square(n):
    client.incr("celery:ran")
    return n * n


@app.task(name="total")
def total(numbers):
    return sum(numbers)


def count(key):
    return client.incr(key)


def start(*words):
    """A worker that ends with this process."""
    command = ["setpriv", "--pdeathsig", "KILL", sys.executable, *words]
    return subprocess.Popen(command, cwd=os.path.dirname(__file__), stdout=subprocess.DEVNULL)


def main():
    logging.disable(logging.WARNING)
    workers = [
        start("-B", "-m", "celery", "-A", "jobs", "worker", "--pool", "solo"),
        start("-B", "-m", "rq.cli", "worker", "--quiet", "--url", url, "high", "low"),
    ]
    high, low = (Queue(name, connection=client) for name in ("high", "low"))
    for number, _ in enumerate(sys.stdin, 1):
        first = low.enqueue("jobs.count", "rq:ran")
        second = high.enqueue("jobs.count", "rq:ran", depends_on=first)
        assert chord(square.s(n) for n in range(4))(total.s()).get() == 14
        assert int(client.get("celery:ran")) == 4 * number
        while second.get_status() != "finished":
            assert not first.is_failed and not second.is_failed
            assert [worker.poll() for worker in workers] == [None, None]
            time.sleep(0.02)
        assert [first.result, second.result] == [2 * number - 1, 2 * number]
        print("done", flush=True)


if __name__ == "__main__":
    main()
