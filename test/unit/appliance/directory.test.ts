/* What `holdfast up` takes from an earlier run when nodes have lost their directories. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { keptMode, keptPorts, keptPrimary, writeFirstConfigs } from '../../../cli/core/local/directory.ts'
import { layout } from '../../../cli/core/local/layout.ts'
import { USUAL } from '../../../cli/core/local/wording.ts'

test.each(['no', 'fsync'])('the other servers tell the ports and the mode %s', mode => {
  const data = mkdtempSync(join(tmpdir(), 'holdfast-kept-'))
  onTestFinished(() => rmSync(data, { recursive: true }))
  expect(keptMode(data)).toBe(undefined)
  writeFirstConfigs(layout({ ...USUAL, port: 7001, sentinelPort: 27001 }, data, mode))
  rmSync(join(data, 'server-1'), { recursive: true })
  expect([keptMode(data), keptPorts(data)]).toEqual([mode, { port: 7001, sentinelPort: 27001 }])
})

test.each(['server-1', 'server-2', 'server-3'])(
  'new nodes begin with a primary that has moved, without %s',
  lost => {
    const data = mkdtempSync(join(tmpdir(), 'holdfast-kept-'))
    onTestFinished(() => rmSync(data, { recursive: true }))
    expect(keptPrimary(layout(USUAL, data))).toBe(undefined)
    writeFirstConfigs(layout(USUAL, data, 'no', 6380))
    for (const name of [lost, 'sentinel-1', 'sentinel-2', 'sentinel-3'])
      rmSync(join(data, name), { recursive: true })
    const plan = layout(USUAL, data, 'no', keptPrimary(layout(USUAL, data)))
    writeFirstConfigs(plan)
    const named = plan.nodes.map(({ configPath }) =>
      [...readFileSync(configPath, 'utf8').matchAll(/(replicaof|monitor|known-replica) .*\.1 (\d+)/g)]
        .map(([, directive, port]) => `${directive} ${port}`)
        .join(', '),
    )
    const watched = 'monitor 6380, known-replica 6379, known-replica 6381'
    expect(named).toEqual(['replicaof 6380', '', 'replicaof 6380', watched, watched, watched])
  },
)
