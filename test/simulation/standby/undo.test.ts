/* Backups across a change of sites: a restore gives the data of the moment that is asked for, or an error. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { LATEST, timeText } from '../../../cli/core/flags/times.ts'
import { choices } from '../../../cli/jobs/backups/choice.ts'
import { Deletions } from '../../../cli/jobs/backups/deletions.ts'
import { Owners } from '../../../cli/jobs/backups/owners.ts'
import { ShardHistory } from '../../../cli/jobs/backups/shard-history.ts'
import { openForTool, storeOptions } from '../../../cli/jobs/backups/store-access.ts'
import { termAt, turnsSince } from '../../../cli/jobs/backups/terms.ts'
import { restored } from '../backup/restored.ts'
import { stringAt } from '../checkers/data.ts'
import { EPOCH_MS } from '../world/host.ts'
import { holdfast } from '../world/tool-ports.ts'
import { Pair } from './pair.ts'

function archiving() {
  const it = Pair.joined('quorum-writes receipt\nbackup-to s3://bucket')
  it.world.run(4000)
  const terms = () => JSON.parse(/\[.*\]/.exec(it.ask(it.primary(), 'REPLCONF RESTORE-TERMS -'))[0])
  const termOf = (atMs: number, isFlush = false) =>
    termAt(terms(), Number(it.site(it.primary(), 'epoch')), EPOCH_MS + atMs, isFlush)
  const choose = async (folder: string, source: object, flags: object, recipient?: object) => {
    const store = it.world.store.forTools
    const histories = await ShardHistory.allIn(store, (await Owners.of(store)).withFolder(folder).folders)
    return (await choices({ histories, lag: null, hasSwitched: true, ...source }, flags, recipient).next())
      .value
  }
  const undone = async () => {
    it.world.run(3000)
    const term = termOf(LATEST, true)
    expect((await choose(term.folder, { term }, { beforeFlush: true })).pin.untilMs).toBe(term.flushMs)
    return stringAt(await restored(it.world, LATEST, { folder: term.folder, beforeFlush: true }), 'k')
  }
  return { it, terms, termOf, choose, undone }
}

test('a flush can be undone if it is the last write before a switch, or the first after one', async () => {
  const { it, undone } = archiving()
  it.demand(it.east[0], 'SET k last', 'FLUSHALL')
  const archiver = it.east.find(({ node }) => node.backups.status().isArchiving)
  archiver.kill()
  it.order(it.east[0], 'SWITCH')
  expect(await undone()).toBe('last')
  archiver.boot()
  it.untilFollowing(it.east)
  it.demand(it.primary(), 'SET k early')
  it.order(it.primary(), 'SWITCH')
  it.world.runUntil(() => it.east.some(({ node }) => node.pairing.site.leads))
  it.demand(it.primary(it.east), 'APPEND k !', 'FLUSHALL')
  it.order(it.primary(it.east), 'SWITCH')
  expect(await undone()).toBe('early!')
})

test.each(['SWITCH', 'PROMOTE'] as const)(
  'after a %s each moment comes from the site that was active',
  async verb => {
    const { it, termOf, choose } = archiving()
    const { folder } = termOf(LATEST)
    const moments = new Map<string, number>()
    const write = (site, value: string) => {
      it.demand(it.primary(site), `SET k ${value}`)
      it.world.run(1500)
      moments.set(value, it.world.time.now)
      it.demand(it.primary(site), 'SET k later')
      it.world.run(1500)
    }
    write(it.east, 'east')
    if (verb === 'SWITCH') moments.set('later', it.world.time.now - 100)
    if (verb === 'PROMOTE') for (const each of it.east) each.kill()
    it.order(verb === 'PROMOTE' ? it.west[0] : it.east[0], verb)
    write(it.west, 'west')
    for (const [value, atMs] of moments)
      expect(stringAt(await restored(it.world, atMs, { folder: termOf(atMs).folder }), 'k')).toBe(value)
    await expect(restored(it.world, moments.get('west'), { folder })).rejects.toThrow('outside the history')
    if (verb === 'SWITCH')
      await expect(choose(folder, {}, {}, { timelines: [] })).rejects.toThrow('other site took over')
  },
)

test('the end of the backups of a lost site is not the latest state, also after a detach', async () => {
  const { it, termOf } = archiving()
  const { folder } = termOf(LATEST)
  for (const each of it.east) each.kill()
  const location = mkdtempSync(join(tmpdir(), 'holdfast-lost-site-'))
  onTestFinished(() => rmSync(location, { recursive: true }))
  using copy = openForTool(storeOptions({}, { location }, true))
  for (const [name, bytes] of it.world.store.objects) if (name.startsWith(folder)) await copy.put(name, bytes)
  const elsewhere = Pair.joined('quorum-writes receipt')
  elsewhere.world.run(4000)
  const words = ['restore', `${elsewhere.primary().host}:6379`, '--from', location, '--replace', '--quiet']
  expect(await holdfast(elsewhere.world, words)).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('one of two sites'),
  })
  it.order(it.west[0], 'PROMOTE')
  const primary = it.primary()
  const restore = (...more: string[]) =>
    holdfast(it.world, ['restore', `${primary.host}:6379`, '--from', location, '--replace', ...more])
  it.demand(primary, 'SET k later')
  const refusal = await restore()
  expect(refusal).toMatchObject({ code: 1, stderr: expect.stringContaining('other site took over') })
  it.insist(primary, 'SITE DETACH')
  it.world.run(1000)
  expect(await restore()).toEqual(refusal)
  expect(it.ask(primary, 'GET k')).toContain('later')
  const chosen = await restore('--at', /--at (\S+Z)/.exec(refusal.stderr)[1])
  expect(chosen.code, chosen.stderr).toBe(0)
  expect(it.ask(primary, 'GET k')).toContain('first')
})

test('neither an earlier flush nor an earlier moment stands in for one that the store lacks', async () => {
  const { it, termOf, choose } = archiving()
  it.demand(it.east[0], 'FLUSHALL', 'SET k second')
  it.world.run(2000)
  const { restorableMs } = it.east[0].node.backups.status().shard
  it.demand(it.east[0], 'FLUSHALL')
  const term = termOf(LATEST, true)
  await expect(choose(term.folder, { term }, { beforeFlush: true })).rejects.toThrow('lack the flush at')
  const lagging = { lag: 'They lag.', completeMs: restorableMs }
  await expect(choose(term.folder, lagging, { at: timeText(restorableMs + 1000) })).rejects.toThrow(
    'They lag.',
  )
})

test('a merge knows what clients have deleted since the flush, whichever site was active', async () => {
  const { it, terms, termOf } = archiving()
  it.demand(it.east[0], 'DEL k', 'SET k again', 'FLUSHALL')
  for (const [key, site] of [
    ['a', it.east],
    ['b', it.west],
    ['c', it.east],
  ]) {
    it.demand(it.primary(site), `SET ${key} 1`, `DEL ${key}`)
    it.order(it.primary(site), 'SWITCH')
    it.untilFollowing(site)
    it.world.run(2000)
  }
  const store = it.world.store.forTools
  const open = async ({ folder }) =>
    (await ShardHistory.allIn(store, (await Owners.of(store)).withFolder(folder).folders))[0]
  const term = termOf(LATEST, true)
  const deleted = async openOther => {
    const turns = turnsSince({ terms: terms(), epoch: 4 }, openOther, await open(term), term.flushMs)
    const found = await Deletions.since(turns, true)
    const isDeleted = found.after({ timeMs: term.flushMs })
    return [[...'abck'].filter(key => isDeleted(0, Buffer.from(key), 0, 1)).join(''), found.lack === null]
  }
  expect(await deleted(open)).toEqual(['abc', true])
  expect(await deleted(async () => undefined)).toEqual(['ac', false])
})
