/* Starts on a disk that another file has filled. Each process sees its files on a tmpfs of its own. */

import { execFileSync } from 'node:child_process'
import { appendFileSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { obstacle } from '../../lab/sandbox.ts'
import { node } from '../../support/programs.ts'
import { founder, foundRecord } from '../../support/record.ts'
import { type ProcessOptions, startHoldfast, startSentinel } from '../../support/servers.ts'
import { ask } from '../cli/tool.ts'

/** It takes all bytes and all inodes. */
const FILL = `
  here=$PWD && exec 9<. && mount -t tmpfs -o size=16m,nr_inodes=64 none "$here" && cd "$here" &&
  cp -a /proc/self/fd/9/. . && exec 9<&- && mkdir other || exit 1
  cat /dev/zero > other/large 2> /dev/null
  for i in $(seq 64); do touch other/$i 2> /dev/null; done
  exec "$@"`

function newDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-full-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  return directory
}

const UNSHARE = [...(process.getuid() === 0 ? [] : ['--map-root-user']), '--mount', 'sh', '-c', FILL, 'sh']

async function startFull(start: typeof startHoldfast, options: ProcessOptions) {
  const started = await start({
    ...options,
    wrapper: ['unshare', ...UNSHARE],
  })
  onTestFinished(() => started.kill9())
  const disk = `/proc/${started.pid}/cwd`
  await expect.poll(() => ask(started, 'INFO health')).toContain('code=disk-full')
  async function makeRoom(): Promise<void> {
    rmSync(join(disk, 'other'), { recursive: true })
    await expect.poll(() => ask(started, 'INFO health')).not.toContain('code=disk-full')
  }
  return [started, disk, makeRoom] as const
}

describe.skipIf(obstacle())('on a full disk', () => {
  test('a pod rewrites a file that its volume has, and names one that it lacks', () => {
    const cwd = newDirectory()
    writeFileSync(join(cwd, 'old'), 'a longer text of the last start', { mode: 0o660 })
    const urlOf = (path: string): URL => new URL(`../../../${path}`, import.meta.url)
    const script = `
      const { writePrivate } = await import('${urlOf('cli/kubernetes/volume.ts')}')
      writePrivate('old', ['a', 'b'], 0o400)
      console.log(fs.readFileSync('old', 'utf8'), fs.statSync('old').mode.toString(8))
      try { writePrivate('new', ['a'], 0o400) } catch (error) { console.log(error.message) }`
    const command = [node, '--import', `${urlOf('shared/io/typescript-modules.ts')}`, '-e', script]
    const said = execFileSync('unshare', [...UNSHARE, ...command], { cwd, encoding: 'utf8' })
    expect(said).toMatch(/^a\nb 100400\nCannot write new: .*space/)
  })

  test('a server starts, also with a torn end of its log, which it keeps when there is room', async () => {
    const options = { directory: newDirectory(), args: ['--appendonly', 'yes', '--shared-config', 'yes'] }
    const before = await startHoldfast(options)
    await ask(before, 'SET a 1')
    await before.stop()
    const torn = '*3\r\n$3\r\nSE'
    appendFileSync(join(options.directory, 'appendonlydir/appendonly.aof.1.incr.aof'), torn)
    const [server, disk, makeRoom] = await startFull(startHoldfast, options)
    expect(await ask(server, 'GET a')).toBe('1')
    await makeRoom()
    await expect.poll(() => ask(server, 'SET a 2')).toBe('OK')
    const rests = () =>
      readdirSync(join(disk, 'appendonlydir'))
        .filter(name => /\.cut-\d+-\w+$/.test(name))
        .map(name => readFileSync(join(disk, 'appendonlydir', name), 'latin1'))
    await expect.poll(rests).toEqual([torn])
    await expect.poll(() => String(readdirSync(disk, { recursive: true }))).toContain('.lock')
  })

  test("a cluster's node starts as itself, and saves its file when there is room", async () => {
    const options = { directory: newDirectory(), args: ['--appendonly', 'yes', '--cluster-enabled', 'yes'] }
    const before = await startHoldfast(options)
    const id = await ask(before, 'CLUSTER ADDSLOTSRANGE 0 16383', 'CLUSTER MYID')
    await expect.poll(() => ask(before, 'SET a 1')).toBe('OK')
    await before.stop()
    const [node, , makeRoom] = await startFull(startHoldfast, options)
    await node.says(/neither votes nor stands/)
    await expect.poll(() => ask(node, 'GET a')).toBe('1')
    expect(await ask(node, 'CLUSTER MYID')).toBe(id)
    await makeRoom()
    await node.says(/config file is saved again/)
  })

  test('a member of a sync set starts, and leads only when it can save its vote', async () => {
    const args = ['--appendonly', 'yes', '--quorum-writes', 'receipt']
    const options = { directory: newDirectory(), args }
    const before = await startHoldfast(options)
    await foundRecord([founder(before)])
    await expect.poll(() => ask(before, 'SET a 1')).toBe('OK')
    await before.stop()
    const [member, , makeRoom] = await startFull(startHoldfast, options)
    await expect(ask(member, 'SET a 2')).rejects.toThrow('No quorum')
    await makeRoom()
    await expect.poll(() => ask(member, 'INCR a')).toBe(2)
  })

  test('a sentinel starts, and names its primary', async () => {
    const { port } = await startHoldfast()
    const options = { directory: newDirectory(), config: `sentinel monitor shop 127.0.0.1 ${port} 1` }
    const [sentinel, , makeRoom] = await startFull(startSentinel, options)
    expect(await ask(sentinel, 'SENTINEL GET-MASTER-ADDR-BY-NAME shop')).toEqual(['127.0.0.1', `${port}`])
    await makeRoom()
    expect(await ask(sentinel, 'SENTINEL FLUSHCONFIG')).toBe('OK')
  })
})
