/* Which directories `holdfast up` takes for a cache, whose losses it accepts without asking. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { holdsCache, Spares, storeStartsEmpty } from '../../../cli/appliance/cache.ts'
import { writeFirstConfigs } from '../../../cli/core/local/directory.ts'
import { writeLines } from '../../../cli/core/local/edit-config.ts'
import { layout } from '../../../cli/core/local/layout.ts'
import { USUAL } from '../../../cli/core/local/wording.ts'

function written(isCache: boolean) {
  const plan = layout(USUAL, mkdtempSync(join(tmpdir(), 'holdfast-cache-')), 'no', undefined, isCache)
  onTestFinished(() => rmSync(plan.dataDirectory, { recursive: true }))
  writeFirstConfigs(plan)
  return { plan, servers: plan.nodes.filter(({ kind }) => kind === 'server') }
}

test('one server with cache-mode does not make a cache of a store', () => {
  const { plan, servers } = written(false)
  writeLines(servers[0], [['cache-mode', 'yes']])
  expect(holdsCache(plan)).toBe(false)
})

test('a store without files does not go back to a snapshot unasked', () => {
  const { plan, servers } = written(false)
  for (const node of servers) writeLines(node, Object.entries({ appendonly: 'no', save: '' }))
  const said: string[] = []
  expect(storeStartsEmpty(plan, () => {})).toBe(true)
  writeFileSync(join(servers[1].directory, 'dump.rdb'), '')
  expect(storeStartsEmpty(plan, line => said.push(line))).toBe(false)
  expect(said).toEqual([expect.stringContaining('server-2/dump.rdb')])
})

test('an emptied file does not make a store of a cache', () => {
  const { plan, servers } = written(true)
  writeFileSync(servers[0].configPath, '')
  expect(holdsCache(plan)).toBe(true)
})

test.each(['yes', 'no'])(
  'spares bring a cache back unless it was edited into a store: cache-mode %s',
  mode => {
    const { plan, servers } = written(true)
    const spares = new Spares(plan.dataDirectory)
    for (const node of servers) {
      spares.keep(node)
      writeLines(node, [['cache-mode', mode]])
    }
    spares.restoreAll(plan)
    for (const { directory } of servers) rmSync(directory, { recursive: true })
    spares.restoreAll(plan)
    expect(holdsCache(plan)).toBe(mode === 'yes')
  },
)
