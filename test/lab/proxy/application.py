"""The applications in Python; see applications.ts. Celery's worker imports this file."""
import itertools, logging, os, sys, threading, time

from celery import Celery, signals
from redis import Redis

url = os.environ["REDIS_URL"]
journal = os.open(os.environ["JOURNAL"], os.O_WRONLY | os.O_APPEND)
app = Celery(broker=url, backend=url)
app.conf.result_expires = 120


def note(*words):
    os.write(journal, (" ".join(map(str, words)) + "\n").encode())


class Errors(logging.Handler):
    def emit(self, record):
        if record.exc_info or record.levelno >= logging.ERROR:
            note("error", record.getMessage())


@signals.after_setup_logger.connect
def note_errors(logger, **_):
    logger.addHandler(Errors())


@app.task(name="job")
def job(n):
    note("ran", n)
    return n


def await_result(n):
    """Celery learns of a result from a message, and would wait in vain if that were missed."""
    assert job.delay(n).get(timeout=20) == n
    return "-"


def produce(pause, submit):
    for n in itertools.count(1):
        sent = time.monotonic() * 1000
        try:
            note("accepted", n, submit(n), sent, time.monotonic() * 1000)
        except Exception as error:
            note("error", repr(error))
        time.sleep(pause)


def consume(redis):
    while True:
        try:
            note("ran", int(redis.blpop("redis-py:list")[1]))
        except Exception as error:
            note("error", repr(error))
            time.sleep(0.1)


if __name__ == "__main__":
    if sys.argv[1] == "Celery":
        produce(0.05, await_result)
    else:
        redis, consumer = (Redis.from_url(each, socket_timeout=35) for each in [url, os.environ["OTHER_URL"]])
        threading.Thread(target=consume, args=[consumer], daemon=True).start()
        produce(0.02, lambda n: redis.rpush("redis-py:list", n) and redis.incr("redis-py:count"))
