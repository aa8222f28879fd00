"""django-redis and redis-py at a URL. Runs one round for each line on stdin."""
import sys

import redis
from django.conf import settings

url, cache_url = sys.argv[1:]
settings.configure(CACHES={"default": {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": cache_url}})
from django.core.cache import cache

client = redis.Redis.from_url(url)
cache.set("visits", 0, timeout=None)

for number, _ in enumerate(sys.stdin, 1):
    pages = {f"page:{i}": [number, i] for i in range(20)}
    cache.set_many(pages)
    assert cache.get_many(pages) == pages
    assert sorted(cache.keys("page:*")) == sorted(pages)
    assert cache.delete_many(["page:0", "page:1"]) == 2
    assert cache.delete_pattern("page:*") >= 18
    assert cache.get_many(pages) == {}
    with cache.lock("counting", timeout=600):
        assert cache.incr("visits") == number

    tagged = client.pipeline().incr("{py}:a").incr("{py}:b").execute()
    plain = client.pipeline(transaction=False).incr("py:a").incr("py:b").incr("py:c").execute()
    assert tagged + plain == [number] * 5
    client.transaction(lambda pipe: (pipe.multi(), pipe.incr("py:watched")), "py:watched")
    assert client.mget("py:a", "py:watched") == [b"%d" % number] * 2
    print("done", flush=True)
