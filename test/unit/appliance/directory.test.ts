/* What `holdfast up` takes from an earlier run when a server has lost its directory. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { keptMode, keptPorts, writeFirstConfigs } from '../../../cli/appliance/directory.ts'
import { layout } from '../../../cli/appliance/layout.ts'
import { USUAL } from '../../../cli/appliance/wording.ts'

test.each(['no', 'fsync'])('the other servers tell the ports and the mode %s', mode => {
  const data = mkdtempSync(join(tmpdir(), 'holdfast-kept-'))
  onTestFinished(() => rmSync(data, { recursive: true }))
  expect(keptMode(data)).toBe(undefined)
  writeFirstConfigs(layout({ ...USUAL, port: 7001, sentinelPort: 27001 }, data, mode))
  rmSync(join(data, 'server-1'), { recursive: true })
  expect([keptMode(data), keptPorts(data)]).toEqual([mode, { port: 7001, sentinelPort: 27001 }])
})
