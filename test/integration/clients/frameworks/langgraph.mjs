/* A LangGraph agent that waits for an approval before the failover, and goes on after it. */
import assert from 'node:assert/strict'
import { embeddings, isBefore, library, url } from './program.mjs'

const { Annotation, Command, END, interrupt, START, StateGraph } = library('@langchain/langgraph')
const { RedisSaver } = library('@langchain/langgraph-checkpoint-redis')
const { RedisStore } = library('@langchain/langgraph-checkpoint-redis/store')

const checkpointer = await RedisSaver.fromUrl(url)
const store = await RedisStore.fromConnString(url, {
  index: { dims: embeddings.dimensions, embed: embeddings },
})
const State = Annotation.Root({ steps: Annotation({ reducer: (a, b) => a.concat(b), default: () => [] }) })
const graph = new StateGraph(State)
  .addNode('plan', () => ({ steps: ['planned'] }))
  .addNode('act', () => ({ steps: [`approved by ${interrupt('may I?')}`] }))
  .addEdge(START, 'plan')
  .addEdge('plan', 'act')
  .addEdge('act', END)
  .compile({ checkpointer })
const thread = { configurable: { thread_id: 'order-1' } }

if (isBefore) {
  await graph.invoke({ steps: ['asked'] }, thread)
  await store.put(['users', 'ada'], 'pet', { text: 'has a cat' })
  await store.put(['users', 'ada'], 'drink', { text: 'likes tea' })
}
const waiting = await graph.getState(thread)
assert.deepEqual([waiting.values.steps, waiting.next], [['asked', 'planned'], ['act']])
assert.deepEqual((await store.get(['users', 'ada'], 'pet')).value, { text: 'has a cat' })
assert.equal((await store.search(['users'], { query: 'tea', limit: 1 }))[0].key, 'drink')
assert.deepEqual(await store.listNamespaces(), [['users', 'ada']])
if (!isBefore) {
  const { steps } = await graph.invoke(new Command({ resume: 'Ada' }), thread)
  assert.deepEqual(steps, ['asked', 'planned', 'approved by Ada'])
  const history = await Array.fromAsync(graph.getStateHistory(thread))
  assert.deepEqual(history.map(({ metadata }) => metadata.step).sort(), [-1, 0, 1, 2])
  await checkpointer.deleteThread('order-1')
  assert.equal(await checkpointer.getTuple(thread), undefined)
}
await checkpointer.end()
await store.close()
