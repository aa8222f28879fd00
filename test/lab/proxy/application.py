"""The applications in Python; see applications.ts. Celery's worker imports this file."""
import itertools, logging, os, sys, threading, time

from celery import Celery, signals
from redis import Redis

url = os.environ["REDIS_URL"]
journal = os.open(os.environ["JOURNAL"], os.O_WRONLY | os.O_APPEND)
app = Celery(broker=url)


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
        produce(0.05, lambda n: job.delay(n) and "-")
    else:
        redis = Redis.from_url(url)
        threading.Thread(target=consume, args=[redis], daemon=True).start()
        produce(0.02, lambda n: redis.rpush("redis-py:list", n) and redis.incr("redis-py:count"))
