/* The tools for disasters, where the servers' files were written for another mode or other addresses. */
import { expect, test } from 'vitest'
import { PROCESS } from '../world/host.ts'
import { Machine } from '../world/machine.ts'
import { Estate, hosts, server } from './estate.ts'

test('a new voter keeps quorum writes through the loss of all data, though its file had none', async () => {
  const it = await Estate.founded('receipt')
  it.startServer(4, 1, 'one', 'no')
  await it.change([...hosts(1, 2, 3), server(4)], { keepsMode: true })
  for (const machine of it.servers.values()) machine.kill()
  for (const [_n, machine] of it.servers) {
    machine.replaceDisk(machine.configText)
    machine.boot()
  }
  it.world.run(1000)
  expect(await it.holdfast(`failover --accept-loss --to ${server(4).host}`)).toMatchObject({ code: 0 })
  expect(it.primary()).toBe(4)
  expect(it.ask(4, 'INFO quorum')).toContain('quorum_state:leader')
})

test('a new voter that cannot save the mode is named once, with the line that its file needs', async () => {
  const it = await Estate.founded('receipt')
  it.directives.push('rename-command CONFIG ""')
  it.startServer(4, 1, 'one', 'no')
  const warnings = []
  await it.change([...hosts(1, 2, 3), server(4)], { keepsMode: true, warn: line => warnings.push(line) })
  const advice = `Put "quorum-writes receipt" into the configuration of ${server(4).host}:6379.`
  expect(warnings).toEqual([expect.stringContaining(advice)])
})

test('servers that have all moved before their first sync set found it at the new addresses', async () => {
  const it = await Estate.founded('no')
  it.world.run(2000)
  for (const machine of it.servers.values()) machine.kill()
  for (const n of [1, 2, 3]) {
    const moved = new Machine(it.world, server(10 + n).host, '')
    moved.disk = it.servers.get(n).disk
    moved.disk.install(PROCESS.configFile, `${it.servers.get(n).configText}\nquorum-writes receipt\n`)
    it.servers.delete(n)
    it.servers.set(10 + n, moved)
    moved.boot()
  }
  it.world.run(3000)
  const servers = [11, 12, 13].map(n => server(n).host)
  expect(await it.holdfast(`members relocate --servers ${servers}`)).toMatchObject({ code: 0, stderr: '' })
  expect([it.ask(it.primary(), 'APPEND k w'), it.primary()]).toEqual([':2', 11])
})
