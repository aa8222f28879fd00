/* Fifty handlers that share one connection of ioredis: they read large values, and every twentieth request counts. */
import { Redis } from 'ioredis'

const KEYS = 100

export async function cacheLoad(port: number, requests: number, valueBytes = 20_000) {
  const client = new Redis(port, '127.0.0.1')
  const logEnd = async (): Promise<number> =>
    Number(/master_repl_offset:(\d+)/.exec(await client.info('replication'))![1])
  for (let i = 0; i < KEYS; i++) await client.set(`page:${i}`, Buffer.alloc(valueBytes, `${i}`))
  const [before, since] = [await logEnd(), performance.now()]
  let n = 0
  const handle = async (): Promise<void> => {
    while (n++ < requests) await (n % 20 === 0 ? client.incr('views') : client.getBuffer(`page:${n % KEYS}`))
  }
  await Promise.all(Array.from({ length: 50 }, handle))
  const rate = (1000 * requests) / (performance.now() - since)
  const logBytes = ((await logEnd()) - before) / requests
  client.disconnect()
  return { rate, logBytes }
}
