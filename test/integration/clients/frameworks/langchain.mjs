/* Retrieval with the two vector stores of @langchain/redis. */
import assert from 'node:assert/strict'
import { embeddings, isBefore, library, url } from './program.mjs'

const { FluentRedisVectorStore, Num, RedisVectorStore, Tag } = library('@langchain/redis')
const redisClient = await library('redis').createClient({ url }).connect()

const notes = [
  { pageContent: 'a cat sleeps', metadata: { room: 'kitchen', floor: 0 } },
  { pageContent: 'a dog chases a cat', metadata: { room: 'garden', floor: 0, seen: 'while outside today' } },
  { pageContent: 'tea in the rain', metadata: { room: 'balcony', floor: 2 } },
]
const customSchema = [
  { name: 'room', type: 'tag' },
  { name: 'floor', type: 'numeric' },
  { name: 'seen', type: 'text' },
]
const plain = new RedisVectorStore(embeddings, { redisClient, indexName: 'notes' })
const fluent = new FluentRedisVectorStore(embeddings, { redisClient, indexName: 'rooms', customSchema })

async function found(store, ...search) {
  return (await store.similaritySearch(...search)).map(({ pageContent }) => pageContent)
}

for (const store of [plain, fluent]) {
  if (isBefore) await store.addDocuments(notes)
  assert.deepEqual(await found(store, 'cat', 2), ['a cat sleeps', 'a dog chases a cat'])
}
assert.deepEqual(await found(plain, 'cat', 2, ['outside']), ['a dog chases a cat'])
assert.deepEqual(await found(fluent, 'cat', 3, Tag('room').eq('garden').or(Num('floor').gt(1))), [
  'a dog chases a cat',
  'tea in the rain',
])
if (!isBefore) {
  // Its key is numbered by the index's count, so a wrong count would overwrite a note.
  await plain.addDocuments([{ pageContent: 'a dog barks', metadata: {} }])
  assert.equal((await found(plain, 'dog', 10)).length, 4)
  assert.deepEqual(await found(plain, 'dog', 1), ['a dog barks'])
  await plain.delete({ deleteAll: true })
  assert.deepEqual(await redisClient.keys('doc:notes:*'), [])
}
await redisClient.quit()
