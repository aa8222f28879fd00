/* The judges of two sites notice servers and proxies that are broken on purpose. */
import { afterEach, expect, test, vi } from 'vitest'
import { ClientWrites } from '../../../server/site/client-writes.ts'
import { Greetings } from '../../../server/site/greetings.ts'
import { SitePerformer } from '../../../server/site/performer.ts'
import { Site } from '../../../server/site/site.ts'
import { runPlan } from '../scenarios/run-plan.ts'
import type { AbsenceKind } from './absence.ts'
import type { SiteFaultKind } from './faults.ts'
import { checkPrefix } from './judge.ts'
import { sitesPlanOf } from './plan.ts'

afterEach(() => void vi.restoreAllMocks())

/** Tries further seeds, because a run may end at another rule before it breaks this one. */
async function expectBroken(rule: RegExp, ...kinds: (SiteFaultKind | AbsenceKind)[]): Promise<void> {
  const hasLogins = kinds.includes('replaced site')
  const sites = { mode: 'receipt', distanceMs: 25, fragile: 'east', hasLogins } as const
  const all: string[] = []
  for (let seed = 1; seed <= 6 && !rule.test(all.join()); seed++) {
    const faults = kinds.map((kind, i) => ({ kind, atMs: 300 + 20 * i, ms: 700, dice: seed }))
    const { broken } = await runPlan({ ...sitesPlanOf(seed), sites, faults })
    all.push(...broken)
  }
  expect(all.join()).toMatch(rule)
}

test('a sealed site that goes on serving', async () => {
  vi.spyOn(Site.prototype, 'hold', 'get').mockReturnValue(null)
  vi.spyOn(Site.prototype, 'isSealed', 'get').mockReturnValue(false)
  await expectBroken(/lost|exactly once|stays open/, 'switch', 'parted sites')
})

test('a deposed server that keeps nothing', async () => {
  vi.spyOn(ClientWrites.prototype, 'add').mockReturnValue()
  await expectBroken(/kept/, 'parted sites', 'forced promotion')
})

test('a site that hears of a promotion and goes on', async () => {
  const { perform } = SitePerformer.prototype
  vi.spyOn(Site.prototype, 'hold', 'get').mockReturnValue(null)
  vi.spyOn(SitePerformer.prototype, 'perform').mockImplementation(function (action, facts) {
    const stays = action.type === 'leave' && action.state.role === 'deposed'
    perform.call(this, stays ? { type: 'note', state: { ...action.state, role: 'active' } } : action, facts)
  })
  await expectBroken(/deposed/, 'forced promotion')
})

test('a connection that outlives its writes', async () => {
  vi.spyOn(Site.prototype, 'tokenSet', 'get').mockReturnValue('0'.repeat(40))
  await expectBroken(/exactly once/, 'parted sites', 'forced promotion')
})

test('a site that returns, and serves beside its successor', async () => {
  const { hear } = Greetings.prototype
  vi.spyOn(Site.prototype, 'hold', 'get').mockReturnValue(null)
  vi.spyOn(Greetings.prototype, 'hear').mockImplementation(function (text, dialled) {
    const isDeaf = text.includes('"forced"') && this.own.greeting().deployment === 'east'
    return isDeaf ? null : hear.call(this, text, dialled)
  })
  await expectBroken(/beside/, 'replaced site')
})

test('a restored site that believes its old standby', async () => {
  const { facts } = Site.prototype
  vi.spyOn(Site.prototype, 'facts').mockImplementation(function (now) {
    const all = facts.call(this, now)
    const former = all.heard.find(({ record }) => record?.active.id === all.site)?.record.active.members[0]
    return all.state === undefined && former ? { ...all, self: former } : all
  })
  await expectBroken(/stopped/, 'restored site')
})

test('a gap in the writes that survive, and a read of one that was never committed', () => {
  const at = (ms: number) => ({ invokedAt: ms, completedAt: ms + 1 })
  const append = { kind: 'append', outcome: 'acknowledged', length: 1 }
  const history = [
    { ...append, list: 'x', element: 'a', ...at(0) },
    { ...append, list: 'y', element: 'b', ...at(2) },
    { kind: 'read', list: 'x', elements: ['c'], ...at(4) },
  ]
  const broken = checkPrefix(history, new Map([['y', ['b']]]), new Set(['b']))
  expect([...broken].map(({ rule }) => rule)).toEqual(['prefix', 'dirty'])
})
