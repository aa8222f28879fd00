// A short form of `make lab PART=proxy`, which asserts no durations.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { complaintsOf } from '../../lab/proxy/part.ts'
import { obstacle, Sandbox } from '../../lab/sandbox.ts'
import { printLogs } from '../../support/print-logs.ts'

test.skipIf(obstacle() !== undefined)('applications with only a URL notice no fault', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-test-lab-'))
  onTestFinished(({ task }) => {
    if (task.result?.state === 'fail') printLogs(directory)
    else rmSync(directory, { recursive: true })
  })
  await using sandbox = new Sandbox()
  await sandbox.call('startProxy', {
    directory,
    downAfterMs: 1000,
    directives: ['appendonly yes', 'save ""'],
  })
  for (const fault of ['kill', 'freeze', 'partition', 'handover'] as const)
    await sandbox.call('runFaultBehindProxy', fault)
  const { accounts } = await sandbox.call('finishProxy')
  expect(accounts.flatMap(complaintsOf)).toEqual([])
})
