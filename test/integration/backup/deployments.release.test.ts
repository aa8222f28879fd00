/* The backups of `holdfast up`. Those of the chart are in test/kube. */
import { expect, test } from 'vitest'
import { freePorts } from '../../support/free-port.ts'
import { holdfast } from '../cli/tool.ts'
import { up } from '../deploy/running-up.ts'

test("a newcomer's FLUSHALL is undone with one command, also after a failover", async () => {
  await up('data', ['--port', await freePorts(3), '--sentinel-port', await freePorts(3), '--set=warm-up=no'])
  await holdfast('cli', 'set', 'greeting', 'hello')
  await holdfast('cli', 'flushall')
  expect((await holdfast('failover')).code).toBe(0)
  expect(await holdfast('restore', '--before-flush')).toMatchObject({ code: 0 })
  expect((await holdfast('cli', 'get', 'greeting')).out).toBe('hello\n')
  expect((await holdfast('status')).out).toMatch(/backups in \S+data\/backups, by .*: restorable up to/)
})
