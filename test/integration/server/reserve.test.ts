/* Real peers and tools reach a server and a sentinel whose only place is taken. */
import { execFile } from 'node:child_process'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { node, program } from '../../support/programs.ts'
import { show } from '../../support/reply.ts'
import { type ServerProcess, startHoldfast, startRedis, startSentinel } from '../../support/servers.ts'

const PASSWORDS = 'requirepass secret\nmasterauth secret\nrepl-diskless-sync-delay 0\n'

async function logIn(process: ServerProcess) {
  const client = await process.connect()
  await client.send('AUTH', 'secret')
  return async (line: string) => show(await client.send(...line.split(' ')))
}

async function holdfast(...args: string[]): Promise<string> {
  const run = promisify(execFile)(node, [program('cli'), ...args], {
    env: { ...process.env, HOLDFAST_PASSWORD: 'secret' },
  })
  // The exit code of `status` is its verdict.
  return (await run.catch(failure => failure)).stdout
}

test('replicas and sentinels of Holdfast and Redis, `cli` and `status` get in', async () => {
  const primary = await startHoldfast({ config: PASSWORDS })
  const follow = { config: `${PASSWORDS}replicaof 127.0.0.1 ${primary.port}\n` }
  await Promise.all([startHoldfast(follow), startRedis(follow)])
  const ask = await logIn(primary)
  const online = async () => (await ask('INFO replication')).match(/state=online/g)?.length
  await expect.poll(online).toBe(2)
  await ask('CONFIG SET maxclients 1')
  expect(await ask('CLIENT KILL TYPE replica')).toBe(':2')
  await expect.poll(online).toBe(2)

  const config = `requirepass secret\nsentinel monitor m 127.0.0.1 ${primary.port} 2\nsentinel auth-pass m secret\n`
  const ours = await startSentinel({ config: `${config}maxclients 1\n` })
  await expect.poll(async () => (await logIn(ours))('SENTINEL MYID').catch(() => '')).toMatch(/[0-9a-f]{40}/)
  const askRedis = await logIn(await startSentinel({ config }, 'redis'))
  await expect.poll(async () => (await ask('CLIENT LIST')).match(/name=sentinel-/g)?.length).toBe(4)
  await expect.poll(() => askRedis('SENTINEL SENTINELS m')).toContain('$flags\n$sentinel\n')

  for (const full of [primary, ours]) {
    expect(show(await (await full.connect()).send('AUTH', 'secret'))).toBe(
      '-ERR max number of clients reached',
    )
  }
  expect(await holdfast('cli', `127.0.0.1:${primary.port}`, 'ECHO', 'inside')).toContain('inside')
  expect(await holdfast('status', `127.0.0.1:${ours.port}`)).toMatch(
    RegExp(`primary +127.0.0.1:${primary.port} +up`),
  )
})

test('a peer that has closed its side gets the replies that wait for a save', async () => {
  const full = await startSentinel({ config: 'requirepass secret\nmaxclients 1\n' })
  await expect.poll(async () => (await logIn(full))('SENTINEL MYID').catch(() => '')).toMatch(/[0-9a-f]{40}/)
  const requests = ['AUTH secret', 'CLIENT SETNAME sentinel-0123abcd-cmd', 'SENTINEL flushconfig', 'PING', '']
  const socket = connect(full.port, '127.0.0.1').end(requests.join('\r\n'))
  expect(await text(socket)).toBe('+OK\r\n+OK\r\n+OK\r\n+PONG\r\n')
})
