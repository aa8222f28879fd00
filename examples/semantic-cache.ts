/**
 * A semantic cache, with node-redis: a model's answer is used again for a question that means nearly the
 * same, which is one whose embedding is near. Answers expire, and those of one user are never given to
 * another.
 */
import { randomUUID } from 'node:crypto'
import type { RedisClientType } from 'redis'

export interface Model {
  embed(text: string): Promise<number[]>
  answer(question: string): Promise<string>
}

/** The cosine distance up to which two questions count as one. It depends on the model. */
const NEAR = 0.1
const TTL_SECONDS = 86_400

/** At every start of the application. */
export async function createCache(redis: RedisClientType, dimensions: number): Promise<void> {
  const schema = {
    user: { type: 'TAG', CASESENSITIVE: true },
    question: {
      type: 'VECTOR',
      ALGORITHM: 'FLAT',
      TYPE: 'FLOAT32',
      DIM: dimensions,
      DISTANCE_METRIC: 'COSINE',
    },
  } as const
  await redis.ft.create('answers', schema, { PREFIX: 'answer:' }).catch(error => {
    if (!error.message.includes('Index already exists')) throw error
  })
}

export async function ask(redis: RedisClientType, model: Model, user: string, text: string): Promise<string> {
  const question = Buffer.from(Float32Array.from(await model.embed(text)).buffer)
  const { documents } = await redis.ft.search(
    'answers',
    '@user:{$user} @question:[VECTOR_RANGE $near $question]=>{$YIELD_DISTANCE_AS: distance}',
    {
      PARAMS: { user, near: NEAR, question },
      SORTBY: 'distance',
      LIMIT: { from: 0, size: 1 },
      RETURN: 'answer',
    },
  )
  if (documents[0] !== undefined) return String(documents[0].value.answer)
  const answer = await model.answer(text)
  const key = `answer:${randomUUID()}`
  await redis.multi().hSet(key, { user, question, answer }).expire(key, TTL_SECONDS).exec()
  return answer
}
