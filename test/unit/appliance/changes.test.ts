/* Which flags of a later `holdfast up` count. test/integration/deploy has the running servers. */
import { existsSync, mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { changesOf } from '../../../cli/appliance/changes.ts'
import { applyDirectives, givenDirectives, statementsOf } from '../../../cli/appliance/directives.ts'
import { LastFlags } from '../../../cli/appliance/last-flags.ts'
import { Access, hashRule } from '../../../cli/core/local/access.ts'
import { writeFirstConfigs } from '../../../cli/core/local/directory.ts'
import { writeLines } from '../../../cli/core/local/edit-config.ts'
import { layout } from '../../../cli/core/local/layout.ts'
import { USUAL } from '../../../cli/core/local/wording.ts'
import { Setup } from '../../../server/config/setup.ts'

function appliance(shards = 0) {
  const plan = layout({ ...USUAL, shards }, mkdtempSync(join(tmpdir(), 'holdfast-changes-')))
  onTestFinished(() => rmSync(plan.dataDirectory, { recursive: true }))
  /** Returns the lines that count. */
  const up = async (set: string[], force = false) => {
    const given = await givenDirectives({ set })
    const fresh = plan.nodes.filter(node => !existsSync(node.configPath))
    const last = new LastFlags(plan.dataDirectory, new Map(statementsOf(given)), force, fresh.length > 0)
    const { lines } = changesOf(plan, given, last, force)
    writeFirstConfigs(plan)
    applyDirectives(plan, fresh, lines)
    last.save()
    return lines.map(line => line.join(' '))
  }
  return { ...plan, up }
}

test('a flag counts when it is new, or when only --force is', async () => {
  const { up } = appliance()
  await up(['maxmemory=20mb'])
  await up([])
  expect(await up(['maxmemory=20 MiB', 'hz=20'])).toEqual(['hz 20'])
  expect(await up(['maxmemory=20mb'], true)).toEqual(['maxmemory 20mb'])
  expect(await up(['maxmemory=20mb'], true)).toEqual([])
  expect(await up(['hz=20', 'timeout=60'], true)).toEqual(['timeout 60'])
})

test("new rules do not bring a user's old password back", async () => {
  const { up, nodes } = appliance()
  await up(['user app on >old +get'])
  writeLines(nodes[0]!, [['user', 'app', 'on', '>new', '+get']])
  expect(await up(['user app on >old +set'])).toEqual([`user app on +set ${hashRule('new')}`])
})

test.each([
  ['maxmemory 20mb', []],
  ['maxmemory 30mb', ['maxmemory 30mb']],
  ['hz 20', []],
  ['databases 64', ['databases 64']],
])('in a directory of 0.3.0, which kept no values: %s', async (line, counting) => {
  const { up, nodes, dataDirectory } = appliance()
  await up(['maxmemory=20mb', 'hz=20', 'databases=32'])
  rmSync(join(dataDirectory, 'flags'), { recursive: true })
  writeLines(
    nodes[0]!,
    ['maxmemory 1gb', 'hz 30'].map(text => text.split(' ')),
  )
  const unedited = [['setting maxmemory', ['20971520', '1073741824']]]
  writeFileSync(new Access(nodes[0]!).statePath, JSON.stringify({ entries: [], edits: [], unedited }))
  expect(await up([line])).toEqual(counting)
})

test('a lower limit is held against the memory that any shard needs, not against its files', async () => {
  const { up, nodes } = appliance(2)
  await up([])
  const directory = join(nodes[4]!.directory, 'appendonlydir')
  mkdirSync(directory)
  writeFileSync(join(directory, 'appendonly.aof.manifest'), 'file log.aof seq 1 type i\n')
  writeFileSync(join(directory, 'log.aof'), '*4\r\n$8\r\nSETRANGE\r\n$1\r\nk\r\n$7\r\n6000000\r\n$1\r\nx\r\n')
  await expect(up(['maxmemory=5mb'])).rejects.toThrow('and a server uses')
  expect(await up(['maxmemory=20mb'])).toEqual(['maxmemory 20mb'])
})

test('an append only file that is switched on again does not replace a later snapshot', async () => {
  const { up, nodes } = appliance()
  await up(['appendonly=no'])
  const logs = ['appendonlydir/log.aof', 'dump.rdb'].map((older, at) => {
    const path = (name: string) => join(nodes[at]!.directory, name)
    mkdirSync(path('appendonlydir'))
    for (const name of ['appendonlydir/log.aof', 'dump.rdb']) writeFileSync(path(name), '')
    utimesSync(path(older), 1, 1)
    return path('appendonlydir')
  })
  const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true)
  onTestFinished(() => write.mockRestore())
  await up(['appendonly=yes'])
  expect(write.mock.calls.join()).toContain('server-1 starts from its snapshot')
  expect(logs.map(existsSync)).toEqual([false, true])
})

test.each([
  [[], ''],
  [['save=60 5'], '60 5'],
  [['appendonly=no'], '3600 1 300 100 60 10000'],
])('with %j a new server has the save points "%s", also one that is replaced', async (set, points) => {
  const { up, nodes } = appliance()
  await up(set)
  rmSync(nodes[1]!.configPath)
  await up([])
  for (const node of nodes.slice(0, 2))
    expect(new Setup().with(new Access(node).lines).text('save')).toBe(points)
})
