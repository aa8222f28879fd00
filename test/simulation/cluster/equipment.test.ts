/* Keys that would reach nodes without the cluster's users or backups. */
import { expect, test } from 'vitest'
import { restart, SHARED } from '../sharing/shared.ts'
import type { Machine } from '../world/machine.ts'
import { holdfast } from '../world/tool-ports.ts'
import { formed } from './formed.ts'
import { PORT, RECORDED } from './shards.ts'

const PLAIN = 'shared-config no\nbackup-to ""'
const at = ({ host }: Machine): string => `${host}:${PORT}`
const lackOf = (node: Machine, names = 'shared-config and backup-to'): string => `${at(node)} lacks ${names},`

function equipped(...more: string[]) {
  const directives = [...SHARED.split('\n'), 'backup-to s3://bucket', ...more]
  const it = formed({ servers: 3, nodeTimeoutMs: 1000, directives })
  const started = (...lines: string[]): Machine => {
    const server = it.shards.addServer(...lines)
    server.boot()
    it.shards.until(() => server.isReady)
    return server
  }
  return { ...it, started, run: (line: string) => holdfast(it.world, line.split(' ')) }
}

test('a shard gets no first slots if one of its nodes lacks what all others have', async () => {
  const { shards, a, started, run } = equipped()
  const [plain, fit] = [started(PLAIN), started()]
  const expectRefusal = async (line: string): Promise<void> => {
    for (const flag of [' --dry-run', ''])
      expect(await run(`cluster ${line}${flag}`), line).toMatchObject({
        code: 1,
        stderr: expect.stringContaining(lackOf(plain)),
      })
  }
  await expectRefusal(`add-shard ${at(a)} ${at(plain)}`)
  await expectRefusal(`add-shard ${at(a)} ${at(fit)} ${at(plain)}`)
  for (const node of [plain, fit]) shards.demand(node, `CLUSTER MEET ${a.host} ${PORT}`)
  shards.settle()
  await expectRefusal(`rebalance ${at(a)} --weight ${at(plain)}=1`)
})

test('a cluster in which one shard has no backups is changed with warnings, and status names it', async () => {
  const { shards, world, a, b, c, started, run } = equipped()
  expect((await run(`status ${at(a)}`)).stdout).not.toContain('no backups')
  restart(world, b, config => `${config}\nbackup-to ""\n`)
  shards.settle()
  for (const tool of ['status', 'doctor'])
    expect((await run(`${tool} ${at(a)}`)).stdout.match(/The shard of \S+ has no backups/g), tool).toEqual([
      `The shard of ${at(b)} has no backups`,
    ])
  const fresh = started('backup-to ""')
  for (const [line, node] of [
    [`rebalance ${at(a)} --weight ${at(b)}=1.1`, b],
    [`remove-shard ${at(a)} ${at(c)}`, b],
    [`add-shard ${at(a)} ${at(fresh)}`, fresh],
  ] as const)
    expect(await run(`cluster ${line} --quiet`), line).toMatchObject({
      code: 0,
      stderr: expect.stringContaining(lackOf(node, 'backup-to')),
    })
})

test('a replica that lacks them joins with one warning', async () => {
  const { a, started, run } = equipped(RECORDED)
  expect(await run(`members found -u ${at(a)}`)).toMatchObject({ code: 0 })
  const [first, second] = [started(PLAIN), started(PLAIN)]
  for (const [line, node] of [
    [`cluster add-replica ${at(a)} ${at(first)}`, first],
    [`members add ${at(second)} -u ${at(a)} --dry-run`, second],
    [`members add ${at(second)} -u ${at(a)}`, second],
  ] as const) {
    const { code, stderr } = await run(line)
    expect([code, stderr.split(lackOf(node)).length - 1], `${line}\n${stderr}`).toEqual([0, 1])
  }
})

test('nodes that come back as a new shard begin its backups without a gap', async () => {
  const { shards, world, a, started, run } = equipped()
  const nodes = [started(), started(), started()]
  const add = `cluster add-shard ${at(a)} ${nodes.map(at).join(' ')} --quiet`
  for (const line of [add, `cluster remove-shard ${at(a)} ${at(nodes[0]!)} --quiet`, add]) {
    const { code, stderr, stdout } = await run(line)
    expect([code, stdout + stderr], line).toEqual([0, expect.not.stringMatching(/gap/)])
    world.run(15_000)
  }
  for (const node of nodes) expect(shards.ask(node, 'INFO')).toMatch(/backup_gaps:0\r/)
})
