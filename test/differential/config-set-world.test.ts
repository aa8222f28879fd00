/*
 * CONFIG SET of directives that the system may refuse, compared with a real redis-server: the reply, and the
 * values of the directives afterwards, whatever else the same command sets.
 */
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { createServer, type Server } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { freePort } from '../support/free-port.ts'
import type { RawClient } from '../support/raw-client.ts'
import { show } from '../support/reply.ts'
import { removeDirectory, type ServerProcess, startHoldfast, startRedis } from '../support/servers.ts'

/**
 * `F` is the server's own directory, which contains a file, a directory `bad` where no AOF can be created,
 * and `sub`.
 */
const CASES = [
  'dir F/nowhere',
  'dir F/file',
  'dir sub',
  'dir ..',
  'appendonly yes dir F/nowhere',
  'dir F/nowhere appendonly yes',
  'maxmemory 100mb dir F/nowhere',
  'dir F/sub maxmemory 1x',
  'dir F/sub dbfilename x/y',
  'dir F/bad appendonly yes',
  'appendonly yes dir F/bad',
  'maxmemory 200mb dir F/bad appendonly yes loglevel debug',
  'dir /proc',
  'appendonly yes',
  'dir F',
  'port TAKEN',
  'port 70000',
  'port TAKEN dir F/sub',
  'dir F/sub port TAKEN',
  'port TAKEN appendonly yes',
  'appendonly yes port TAKEN',
  'bind 1.2.3.4',
  'bind nonsense.invalid',
  'port 0 bind 1.2.3.4',
  'bind 127.0.0.1',
  'tls-port 1',
  'tls-replication yes',
  'tls-cluster yes',
  'tls-cert-file /nowhere',
  'repl-backlog-size 1',
  'repl-backlog-size 0',
  'logfile /nowhere/x',
  'dbfilename a/b',
  'appenddirname x',
  'appendfilename x',
  'unixsocket /tmp/x',
  'appendonly yes',
  'dir F/sub appendonly no',
  'appendonly yes',
]

let root = ''
let taken: Server
const servers: ServerProcess[] = []

beforeAll(async () => {
  root = mkdtempSync(join(tmpdir(), 'holdfast-config-set-'))
  const port = await freePort()
  taken = createServer()
  await new Promise<void>(resolve => taken.listen(port, '127.0.0.1', resolve))
  for (const [name, start] of [
    ['redis', startRedis],
    ['holdfast', startHoldfast],
  ] as const) {
    const directory = join(root, name)
    for (const sub of ['sub', 'bad']) mkdirSync(join(directory, sub), { recursive: true })
    for (const file of ['file', 'bad/appendonlydir']) writeFileSync(join(directory, file), 'x')
    servers.push(await start({ directory, args: ['--enable-protected-configs', 'yes'] }))
  }
})
afterAll(() => {
  taken.close()
  return removeDirectory(root)
})

test('a change that cannot be made says so, and nothing of it is left', async () => {
  const clients: RawClient[] = []
  for (const server of servers) clients.push(await server.connect())
  const { port: takenPort } = taken.address() as { port: number }
  for (const line of CASES) {
    const heard: string[] = []
    for (const [i, { directory, port }] of servers.entries()) {
      const words = line
        .split(' ')
        .map(word => word.replace(/^F/, directory).replace('TAKEN', String(takenPort)))
      const client = clients[i]!
      const reply = show(await client.send('CONFIG', 'SET', ...words))
      const names = line.split(' ').filter((_, n) => n % 2 === 0)
      const values = show(await client.send('CONFIG', 'GET', ...names, 'dir', 'appendonly', 'port'))
      heard.push(
        `${reply} ${values.split('\n').sort().join('\n')}`
          .replaceAll(directory, 'F')
          .replaceAll(String(port), 'PORT'),
      )
    }
    const [theirs, ours] = heard.map(text => `${line}: ${text.replace(/\$?\d+\) /g, '')}`)
    expect(ours).toBe(theirs)
  }
  for (const client of clients) client.close()
})
