/* The real tools against simulated servers: no planned step is taken whose result would be critical. */
import { expect, test } from 'vitest'
import { bareTarget } from '../../../cli/core/connect/target.ts'
import { operate } from '../../../cli/core/operation/operation.ts'
import { failOver } from '../../../cli/jobs/cluster/failover.ts'
import { acceptLoss } from '../../../cli/jobs/failover/accept-loss.ts'
import { switchTo } from '../../../cli/jobs/site/switch.ts'
import { formed } from '../cluster/formed.ts'
import { idOf } from '../cluster/shards.ts'
import { useTool } from '../cluster/tool.ts'
import { Estate, hosts } from '../members-tool/estate.ts'
import { Site } from '../sites/site.ts'
import { PROCESS } from '../world/host.ts'
import type { Machine } from '../world/machine.ts'
import { ToolProcess } from '../world/tool-ports.ts'

/** The server notices only when it next measures its disk. */
function leaveFree({ node }: Machine, free: number): void {
  const resources = {
    disk: null,
    backupDisk: null,
    cpu: null,
    memory: { used: 1, limit: 2 ** 40 },
    diskChecks: 0,
  }
  const checkDisk = () =>
    node.turns.after(5, () =>
      Object.assign(resources, {
        disk: { path: '/', free, total: 2 ** 40 },
        diskChecks: resources.diskChecks + 1,
      }),
    )
  node.server.parts.world.process = () => ({ ...PROCESS, resources: { ...resources, checkDisk } })
}

/** East is active. The record is that of west, its standby. */
function paired() {
  const east = new Site('receipt', 'east').start().found()
  const west = new Site('receipt', 'west', east).start().found()
  const { world } = east
  const { record } = west.servers[1].node.deployment
  east.until(() => east.ask(east.servers[1], `SITE JOIN ${JSON.stringify(record)}`) === 'OK')
  world.run(3000)
  return { east, west, world, record }
}

test('a switch and its dry run look at the disks, the sentinels and the users of the standby', {
  tags: 'release',
}, async () => {
  const { east, west, world, record } = paired()
  const tool = new ToolProcess(world)
  const seeds = record.members.filter(({ kind }) => kind === 'sentinel')
  const run = (dryRun: boolean, force: boolean) =>
    tool.finish(() => operate(bareTarget(seeds), { dryRun, waitMs: 10_000 }, op => switchTo(op, { force })))
  const refused = async (why: RegExp, force = false) => {
    for (const dryRun of [true, false]) await expect(run(dryRun, force)).rejects.toThrow(why)
    expect(east.ask(east.servers[1], 'SET k v')).toBe('OK')
  }
  leaveFree(west.servers[1], 0)
  await refused(/A disk is full \(10.1.1.1:6379\).*--force/)
  leaveFree(west.servers[2], 0)
  await refused(/1 of 3 voters could confirm writes/, true)
  for (const n of [1, 2]) leaveFree(west.servers[n], 2 ** 39)
  west.ask(west.servers[3], 'ACL SETUSER former on >secret')
  await refused(/has the user former, whom the active site lacks/)
  for (const n of [2, 3]) west.sentinels[n].kill()
  await refused(/1 of 3 sentinels would work/)
  expect(await run(false, true)).toMatchObject({ role: 'active' })
  expect(tool.stderr).toMatch(/1 of 3 sentinels.*the user former/s)
})

test('a loss is accepted at the active site while its standby is still away', async () => {
  const { east, west, world } = paired()
  for (const site of [east, west]) for (const n of [1, 2, 3]) site.servers[n].losePower()
  for (const n of [1, 2, 3]) east.servers[n].boot()
  world.run(20_000)
  const seeds = east.entries([1, 2, 3]).filter(({ kind }) => kind === 'sentinel')
  const tool = new ToolProcess(world)
  const warnings: string[] = []
  const options = { waitMs: 30_000, warn: line => warnings.push(line) }
  await tool.finish(() => operate(bareTarget(seeds), options, acceptLoss))
  expect(warnings.at(-1)).toContain('leads, but serves nothing yet')
})

test('a change of members neither counts on a full disk, nor hands over to one', {
  tags: 'release',
}, async () => {
  const it = await Estate.founded()
  leaveFree(it.servers.get(2), 0)
  await expect(it.change(hosts(1, 2), { dryRun: true })).rejects.toThrow(/1 of 2 voters.*A disk is full/)
  it.start(4)
  it.ask(2, 'CONFIG SET replica-priority 1')
  it.ask(3, 'ACL SETUSER former on >secret')
  await it.change(hosts(2, 3, 4))
  expect(it.primary()).toBe(3)
  expect(it.told.join()).toContain('10.0.1.3:6379 has the user former')
})

test('a failover in a cluster has the disks measured, and may lead away from a full one', async () => {
  const { a, ofA, shards } = formed({ directives: ['appendonly yes'] })
  const look = (force = false) =>
    useTool(shards, op => failOver(op.within({ dryRun: true }), idOf(ofA), { force }))
  leaveFree(ofA, 0)
  await expect(look()).rejects.toThrow(/A disk is full.*--force/)
  await look(true)
  leaveFree(ofA, 2 ** 39)
  leaveFree(a, 0)
  await look()
})
