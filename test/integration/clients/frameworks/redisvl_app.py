"""Products, a semantic cache and a router with RedisVL. Run as `python redisvl_app.py <url> before|after`."""
import sys

import numpy
from redis import Redis
from redisvl.extensions.cache.llm import SemanticCache
from redisvl.extensions.router import Route, SemanticRouter
from redisvl.index import SearchIndex
from redisvl.query import AggregateHybridQuery, CountQuery, FilterQuery, TextQuery, VectorQuery, VectorRangeQuery
from redisvl.query.filter import Num, Tag
from redisvl.query.hybrid import HybridQuery
from redisvl.utils.vectorize import CustomVectorizer

url, phase = sys.argv[1:]
is_before = phase == "before"
client = Redis.from_url(url)


def embed(text, **_):
    """In the place of a model: how often a text names each topic."""
    return [text.count(topic) + 0.01 for topic in ("cat", "dog", "rain", "tea")]


def expect(found, wanted):
    assert found == wanted, f"{found} is not {wanted}"


PRODUCTS = [("cat basket", "pets", 30), ("dog and cat bowl", "pets", 8), ("green tea", "food", 5)]

for storage, algorithm in (("hash", "hnsw"), ("json", "flat")):
    vector = {"dims": 4, "algorithm": algorithm, "distance_metric": "cosine", "datatype": "float32"}
    schema = {
        "index": {"name": f"products-{storage}", "prefix": f"product-{storage}", "storage_type": storage},
        "fields": [
            {"name": "name", "type": "text"},
            {"name": "kind", "type": "tag"},
            {"name": "price", "type": "numeric"},
            {"name": "embedding", "type": "vector", "attrs": vector},
        ],
    }
    if is_before:
        index = SearchIndex.from_dict(schema, redis_client=client)
        index.create()
        stored = (lambda numbers: numpy.float32(numbers).tobytes()) if storage == "hash" else list
        index.load([{"name": n, "kind": k, "price": p, "embedding": stored(embed(n))} for n, k, p in PRODUCTS])
    index = SearchIndex.from_existing(f"products-{storage}", redis_client=client)

    def names(query):
        return [row["name"] for row in index.query(query)]

    cat, shown = embed("cat"), {"return_fields": ["name"]}
    expect(index.query(CountQuery(Tag("kind") == "pets")), 2)
    expect(names(VectorQuery(cat, "embedding", num_results=2, **shown)), ["cat basket", "dog and cat bowl"])
    cheap = (Tag("kind") == "pets") & (Num("price") < 10)
    expect(names(VectorQuery(cat, "embedding", filter_expression=cheap, **shown)), ["dog and cat bowl"])
    expect(names(VectorRangeQuery(cat, "embedding", distance_threshold=0.1, **shown)), ["cat basket"])
    expect(names(FilterQuery(Num("price") < 10, sort_by="price", **shown)), ["green tea", "dog and cat bowl"])
    expect(names(TextQuery("bowls", "name", stopwords=None, **shown)), ["dog and cat bowl"])
    hybrid = AggregateHybridQuery("bowl", "name", cat, "embedding", alpha=0.3, stopwords=None, **shown)
    expect(names(hybrid), ["dog and cat bowl", "cat basket", "green tea"])

    def fused(**options):
        return names(HybridQuery("bowl", "name", cat, "embedding", stopwords=None, **shown, **options))

    expect(fused()[-1], "green tea")
    expect(fused(combination_method="RRF", vector_search_method="KNN", filter_expression=cheap), ["dog and cat bowl"])
    linear = {"combination_method": "LINEAR", "yield_text_score_as": "t", "yield_combined_score_as": "both"}
    expect(fused(linear_alpha=0.9, **linear), ["dog and cat bowl", "cat basket", "green tea"])
    near = {"vector_search_method": "RANGE", "range_radius": 0.1, "yield_vsim_score_as": "v"}
    expect(fused(linear_alpha=0.1, num_results=2, **linear, **near), ["cat basket", "dog and cat bowl"])
    results, profile = client.ft(index.name).profile(TextQuery("tea", "name", stopwords=None, **shown))
    expect((results.total, profile.info[0]), (1, b"Shards"))
    if not is_before:
        index.delete()
        expect(client.keys(f"product-{storage}:*"), [])

vectorizer = CustomVectorizer(embed)
cache = SemanticCache(
    "answers", vectorizer=vectorizer, redis_client=client, filterable_fields=[{"name": "user", "type": "tag"}]
)
if is_before:
    cache.store("will it rain?", "No.", filters={"user": "ada"})
expect([hit["response"] for hit in cache.check("rain today?", filter_expression=Tag("user") == "ada")], ["No."])
expect(cache.check("rain today?", filter_expression=Tag("user") == "bob"), [])
expect(cache.check("more tea?"), [])

routes = [Route(name="pets", references=["a cat", "a dog"]), Route(name="weather", references=["rain"])]
router = SemanticRouter("topics", routes, vectorizer=vectorizer, redis_client=client)
expect([router(text).name for text in ("my dog", "heavy rain", "tea")], ["pets", "weather", None])
