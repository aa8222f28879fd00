/* `holdfast members` on a real cluster with a password, whose hosts are addresses of the loopback network. */
import { writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { eventually } from '../../support/cluster.ts'
import { freePort } from '../../support/free-port.ts'
import { type ServerProcess, startHoldfast } from '../../support/servers.ts'
import { ask, launch } from '../cli/tool.ts'

const CONFIG = `cluster-enabled yes
deployment-id shop
quorum-writes receipt
quorum-lease 10000
quorum-timeout 60000
appendonly yes
requirepass secret
masterauth secret
repl-diskless-sync-delay 0`

async function holdfast(line: string): Promise<string> {
  const { code, out, err } = await launch(line.split(' '), { env: { HOLDFAST_PASSWORD: 'secret' } }).ended
  expect(code, out + err).toBe(0)
  return out
}

test('a host is drained, dies and is replaced, and a node gets its nodes.conf back', async () => {
  const addresses = new Map<ServerProcess, string>()
  async function start(host: string, port?: number): Promise<ServerProcess> {
    const own = `--bind 127.0.0.1 ${host} --cluster-announce-ip ${host} --replica-announce-ip ${host}`
    const args = [...own.split(' '), '--cluster-port', String(await freePort())]
    const server = await startHoldfast({ config: CONFIG, args, port, readyWithinMs: 60_000 })
    addresses.set(server, `${host}:${server.port}`)
    return server
  }
  const nodes = await Promise.all([2, 2, 3, 3, 4, 4].map(n => start(`127.0.0.${n}`)))
  const last = nodes.at(-1)!
  const target = `-h 127.0.0.4 -p ${last.port}`
  const listed = async () =>
    JSON.parse(await holdfast(`members --json ${target}`)).shards.map(({ members }) =>
      members
        .map(({ host, role, drained, state }) => `${host} ${drained ? `drained ${state}` : role}`)
        .sort(),
    )
  await holdfast(`cluster create ${nodes.map(node => addresses.get(node)).join(' ')} --replicas 2`)
  for (const key of 'ab') await holdfast(`cli -c ${target} set ${key} 1`)
  await holdfast(`members drain 127.0.0.2 ${target}`)
  // A former primary is unlinked for a moment.
  await expect
    .poll(listed)
    .toEqual(Array(2).fill(['127.0.0.2 drained up', '127.0.0.3 voter', '127.0.0.4 voter']))

  for (const node of nodes.slice(0, 2)) await node.kill9()
  await Promise.all(nodes.slice(0, 2).map(({ port }) => start('127.0.0.5', port)))
  await holdfast(`members replace 127.0.0.2 127.0.0.5 ${target}`)
  for (const mode of ['no', 'receipt']) await holdfast(`cluster quorum-writes ${mode} ${addresses.get(last)}`)
  expect(await listed()).toEqual(Array(2).fill([3, 4, 5].map(n => `127.0.0.${n} voter`)))

  const id = await ask(last, 'AUTH secret', 'CLUSTER MYID')
  await last.kill9()
  for (const name of ['nodes.conf', 'nodes.conf.twin'])
    writeFileSync(`${last.directory}/${name}`, Buffer.alloc(512))
  await last.start()
  await eventually(async () => expect(await ask(last, 'AUTH secret', 'CLUSTER MYID')).toBe(id))
  for (const key of 'ab')
    await eventually(async () => expect(await holdfast(`cli -c ${target} get ${key}`)).toMatch(/^1$/m))
})
