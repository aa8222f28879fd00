"""The applications in Python; see applications.ts. Celery's worker imports this file."""
import asyncio, itertools, os, sys, threading, time

from celery import Celery

url = os.environ["REDIS_URL"]
journal = os.open(os.environ["JOURNAL"], os.O_WRONLY | os.O_APPEND)
app = Celery(broker=url)
numbers = itertools.count(1)
THREADS = 8


def note(*words):
    os.write(journal, (" ".join(map(str, words)) + "\n").encode())


def pause():
    return 0 if os.path.exists(os.environ["HURRY"]) else 0.2


@app.task(name="job")
def job(n):
    note("ran", n)


def write(redis, n):
    return redis.incr(f"{name}:count") if n % 2 else redis.rpush(f"{name}:list", n)


def work(submit):
    while not os.path.exists(os.environ["STOP"]):
        n = next(numbers)
        try:
            note("accepted", n, submit(n))
        except Exception as error:
            note("error", n, repr(error))
        time.sleep(pause())


async def work_async(redis):
    while not os.path.exists(os.environ["STOP"]):
        n = next(numbers)
        try:
            note("accepted", n, await write(redis, n))
        except Exception as error:
            note("error", n, repr(error))
        await asyncio.sleep(pause())


async def run_async():
    from redis.asyncio import Redis

    redis = Redis.from_url(url)
    await asyncio.gather(*(work_async(redis) for _ in range(THREADS)))


if __name__ == "__main__":
    from redis import Redis

    name = sys.argv[1]
    redis = Redis.from_url(url)
    if name == "redis-py-asyncio":
        asyncio.run(run_async())
    else:
        submit = job.delay if name == "Celery" else lambda n: write(redis, n)
        threads = [threading.Thread(target=work, args=[submit]) for _ in range(THREADS)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
