/* What `holdfast up` writes for `--set`, and which directories get `shared-config`. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { applyDirectives, givenDirectives } from '../../../cli/appliance/directives.ts'
import { arrangeNodeUser } from '../../../cli/appliance/passwords.ts'
import { accessOf } from '../../../cli/core/local/access.ts'
import { writeFirstConfigs } from '../../../cli/core/local/directory.ts'
import { writeLines } from '../../../cli/core/local/edit-config.ts'
import { layout } from '../../../cli/core/local/layout.ts'
import { USUAL } from '../../../cli/core/local/wording.ts'

test.each([
  ['maxmemory=lots', 'Cannot set maxmemory: argument must be a memory value.'],
  ['backup-key-file=/no/such.key', 'Cannot set backup-key-file: Cannot read /no/such.key: No such file'],
  ['maxmemroy 1gb', 'Cannot set maxmemroy'],
  ['maxmemory', 'takes a directive and its value'],
  ['timeout 1\nport 1', 'wrong number of arguments'],
  ['PrimaryAuth=x', 'use HOLDFAST_PASSWORD'],
])('--set %j is refused', async (text, why) => {
  await expect(givenDirectives({ set: [text] })).rejects.toThrow(why)
})

test.each([
  ['a new directory shares', 6, 'yes', 'holdfast-node'],
  ['an earlier one does not, even if a server has lost its files', 1, '', ''],
])('%s', async (_, fresh, mode, user) => {
  const plan = layout(USUAL, mkdtempSync(join(tmpdir(), 'holdfast-directives-')))
  onTestFinished(() => rmSync(plan.dataDirectory, { recursive: true }))
  writeFirstConfigs(plan)
  applyDirectives(
    plan,
    plan.nodes.slice(0, fresh),
    await givenDirectives({ maxmemory: '1gb', set: ['save='] }),
  )
  arrangeNodeUser(plan.nodes, false)
  const all = accessOf(plan.nodes)
  for (const server of all.slice(0, 3))
    expect(['shared-config', 'masteruser', 'maxmemory'].map(name => server.value(name))).toEqual([
      mode,
      user,
      '1gb',
    ])
  expect(new Set(all.map(each => each.value('masterauth') || each.value('sentinel auth-pass'))).size).toBe(1)
})

// The real disk is large or small by the number of shards that share it.
test.each([
  [2 ** -20, 'auto'],
  [2 ** 30, '1gb'],
])('an upgrade replaces the former size of the backups only by a larger one: %d shards', (shards, size) => {
  const plan = layout(USUAL, mkdtempSync(join(tmpdir(), 'holdfast-directives-')))
  onTestFinished(() => rmSync(plan.dataDirectory, { recursive: true }))
  writeFirstConfigs(plan)
  mkdirSync(join(plan.dataDirectory, 'backups'))
  const former = { 'backup-to': '../backups', 'backup-retention': '1d', 'backup-max-size': '1gb' }
  writeLines(plan.nodes[0], Object.entries(former))
  applyDirectives({ ...plan, shards }, [], [])
  expect(accessOf(plan.nodes)[0].value('backup-max-size')).toBe(size)
})
