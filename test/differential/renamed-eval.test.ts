/* With EVAL renamed on every server, the log still brings the entries of streams to all of them. */
import { expect, test } from 'vitest'
import { directoriesOfEachTest, info, shutDown } from '../integration/persistence/saving-fixture.ts'
import { hasOracles, oracles } from '../support/oracles.ts'
import { startHoldfast, startServer } from '../support/servers.ts'
import { send } from './peer-data.ts'

const newDirectory = directoriesOfEachTest()
const config = 'rename-command EVAL ""\nrepl-diskless-sync-delay 0'
const ADD = ['XADD', 'o', 'IDMP', 'p 1:', 'm\r\n', '*', 'f', 'v']

async function write(server) {
  const id = await send(server, 'XGROUP CREATE o g 0 MKSTREAM', ADD, ADD)
  await send(server, 'XREADGROUP GROUP g c STREAMS o >', `XNACK o g FAIL IDS 1 ${id}`)
  return id
}

test.skipIf(!hasOracles).each([config, 'repl-diskless-sync-delay 0'])(
  'replicas apply everything: %j',
  async config => {
    const ours = await startHoldfast({ config })
    const makers = config.includes('EVAL')
      ? (['holdfast', ...oracles] as const)
      : (['holdfast', 'redis-8.8'] as const)
    const args = ['--replicaof', '127.0.0.1', String(ours.port)]
    const replicas = await Promise.all(makers.map(maker => startServer(maker, { config, args })))
    for (const replica of replicas) await expect.poll(() => info(replica, 'master_link_status')).toBe('up')
    await write(ours)
    expect(await send(ours, 'SET last 1', `WAIT ${replicas.length} 30000`)).toBe(replicas.length)
    for (const replica of replicas) {
      expect(await send(replica, 'XLEN o'), replica.maker).toBe(1)
      expect(await send(replica, 'INFO errorstats'), replica.maker).not.toContain('errorstat_')
    }
    expect(await send(replicas[0], 'XINFO STREAM o')).toEqual(await send(ours, 'XINFO STREAM o'))
    expect(await send(replicas[0], 'XPENDING o g - + 9 c')).toEqual([])
    expect(ours.output.includes('rename-command EVAL: ')).toBe(config.includes('EVAL'))
  },
)

test.skipIf(!hasOracles).each(['logged', 'rewritten', 'rewritten by the worker'])(
  'the append only file loads: %s',
  async how => {
    const options = {
      config: `${config}\nappendonly yes\naof-use-rdb-preamble no`,
      directory: newDirectory(),
    }
    const ours = await startHoldfast(options)
    const id = await write(ours)
    if (how.includes('worker')) await send(ours, 'SETRANGE ballast 17000000 x')
    if (how !== 'logged') await send(ours, 'BGREWRITEAOF')
    await expect.poll(() => info(ours, 'aof_rewrite_in_progress')).toBe('0')
    await shutDown(ours)
    for (const maker of [...oracles, 'holdfast'] as const) {
      const server = await startServer(maker, options)
      expect(await send(server, 'XLEN o'), maker).toBe(1)
      if (maker === 'holdfast') expect(await send(server, ADD)).toBe(id)
      await shutDown(server)
    }
  },
)
