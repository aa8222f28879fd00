/* Real servers for `holdfast import`, with users that are refused what managed services refuse. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { pipeline } from 'node:stream'
import { beforeAll, beforeEach, expect, onTestFinished } from 'vitest'
import { eventually } from '../../../support/cluster.ts'
import type { Arg } from '../../../support/raw-client.ts'
import { type ServerProcess, startServer } from '../../../support/servers.ts'
import { ask, at, launch } from '../tool.ts'

export const NO_DELAY = ['--repl-diskless-sync-delay', '0']
const MANAGED = '-sync -psync -replconf -config'
/** None of them may write. */
const USERS = {
  replication: '',
  dump: MANAGED,
  commands: `${MANAGED} -dump`,
  events: `${MANAGED} -client`,
  manual: '-@admin',
  blind: '-@dangerous -client',
  least: '-@dangerous -memory -pexpiretime -time',
}
export const BINARY = '\x00\xff\r\n\xc3( key'
export const many = (count: number, make: (n: number) => Arg[]) =>
  Array.from({ length: count }, (_, n) => make(n)).flat()
export const noise = (bytes: number) => randomBytes(bytes).latin1Slice()

export async function withUsers(server: ServerProcess): Promise<ServerProcess> {
  for (const [name, rules] of Object.entries(USERS))
    await ask(server, `ACL SETUSER ${name} on >s3cret ~* &* +@all -@write ${rules}`.trim())
  return server
}

export const url = (server: { port: number }, user: string) => `redis://${user}:s3cret@${at(server)}`
export const answers = (server: ServerProcess, questions: string[]) =>
  Promise.all(questions.map(each => ask(server, each)))
export const EQUAL = {
  code: 0,
  out: expect.stringMatching(/^Equal: /),
  err: expect.not.stringContaining('s3cret'),
}

export async function follow(...args: string[]) {
  const run = launch(['import', ...args, '--follow'], { timeoutMs: 300_000 })
  onTestFinished(() => void run.child.kill('SIGKILL'))
  await eventually(async () => expect(run.said.err).toContain('To cut over'))
  const cutOver = () => {
    run.child.kill('SIGTERM')
    return run.ended
  }
  return { ...run, cutOver }
}

/** A way to the server on which `edit` sees the requests first. */
export async function through(server: { port: number }, edit: (text: string) => string | Promise<string>) {
  async function* edited(requests: AsyncIterable<Buffer>) {
    for await (const bytes of requests) yield Buffer.from(await edit(bytes.latin1Slice()), 'latin1')
  }
  const relay = createServer(client => {
    const upstream = connect(server.port, '127.0.0.1')
    upstream.on('error', () => client.destroy()).pipe(client)
    pipeline(client, edited, upstream, () => {})
  })
  onTestFinished(() => void relay.close())
  await once(relay.listen(0, '127.0.0.1'), 'listening')
  return relay.address() as AddressInfo
}

/** The source and the target of most tests. */
export let redis: ServerProcess
export let ours: ServerProcess
export const expectSame = async (source: ServerProcess, questions = ['DEBUG DIGEST']) =>
  expect(await answers(ours, questions)).toEqual(await answers(source, questions))

/** Starts them for this file, and empties them for each test. */
export function useServers(): void {
  beforeAll(async () => {
    redis = await withUsers(await startServer('redis-8.8', { args: NO_DELAY }))
    ours = await startServer('holdfast', { args: NO_DELAY })
  })

  beforeEach(async () => {
    for (const server of [redis, ours])
      await ask(server, 'CONFIG SET maxmemory 0', 'FLUSHALL', 'FUNCTION FLUSH')
  })
}
