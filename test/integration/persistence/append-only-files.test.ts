/*
 * Unexpected files in the directory of an append only file: the server starts with everything that was
 * written, or names the files that prevent it, and never writes into a file that it did not create.
 */

import { execFileSync } from 'node:child_process'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { FindAof } from '../../../server/node/startup/find-aof.ts'
import { AofFiles } from '../../../server/persistence/aof/aof-files.ts'
import { EMPTY_MANIFEST } from '../../../server/persistence/aof/manifest.ts'
import type { AppendFiles } from '../../../server/persistence/files/append-files.ts'
import { SystemFiles } from '../../../shared/io/disk/files.ts'
import { until } from '../../support/appliance.ts'
import { realAppendFiles, realDisk } from '../../support/real-disk.ts'
import { plain } from '../../support/reply.ts'
import { type ServerProcess, startHoldfast } from '../../support/servers.ts'
import { ServerRoom } from '../../unit/commands/server-room.ts'
import { info } from './saving-fixture.ts'

const MANIFEST = 'appendonly.aof.manifest'
const LINES = 'file appendonly.aof.1.base.rdb seq 1 type b\nfile appendonly.aof.1.incr.aof seq 1 type i\n'
let directory = ''

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'holdfast-aof-files-'))
})
afterEach(() => rmSync(directory, { recursive: true, force: true }))

const part = (name: string): string => join(directory, 'appendonlydir', name)

/** The manifest of a killed server remains. */
const isNoLock = (name: string): boolean => !name.endsWith('.lock')

/** The bytes of every file below the directory. */
function contents(): Map<string, string> {
  const names = readdirSync(directory, { recursive: true, encoding: 'utf8' }).sort()
  return new Map(
    names.filter(isNoLock).map(name => {
      const stats = statSync(join(directory, name))
      return [name, stats.isFile() ? readFileSync(join(directory, name), 'latin1') : '']
    }),
  )
}

/** The files of the directory as a server would see them, and its log. */
class Scene {
  readonly said: string[] = []
  readonly files: AofFiles
  private readonly room = new ServerRoom({ appendonly: 'yes' })
  private readonly appendDisk: AppendFiles

  constructor() {
    const { server } = this.room
    const note = (text: string): number => this.said.push(text)
    Object.assign(server, { logger: { debug: note, verbose: note, notice: note, warning: note } })
    const appendDisk = realAppendFiles(expect.fail)
    this.appendDisk = appendDisk
    Object.assign(server.parts.world, { writeFile: appendDisk.writeNow.bind(appendDisk) })
    const system = { turns: this.room.node.turns, files: new SystemFiles(), bootId: '' }
    this.files = new AofFiles(server, { manifests: realDisk(false), appendDisk, system }, () => {})
    this.files.directory.left = directory
  }

  /** What a start finds; the sizes of the parts are checked too. */
  find() {
    const finder = new FindAof(this.files, this.room.server, new SystemFiles())
    try {
      const manifest = finder.manifest()
      const parts = [...(manifest.base === null ? [] : [manifest.base]), ...manifest.incremental]
      for (const one of parts) finder.sizeOf(one)
      return manifest
    } finally {
      this.appendDisk.disclaim()
    }
  }

  /** A start that is refused: returns its whole log. No file is changed. */
  refused(): string {
    const before = contents()
    let reason = ''
    try {
      this.find()
    } catch (error) {
      reason = error.lastWords?.join('\n') ?? error.message
    }
    expect(reason).not.toBe('')
    expect(contents()).toEqual(before)
    return [...this.said, reason].join('\n')
  }
}

function put(files: Record<string, string>): void {
  mkdirSync(part(''), { recursive: true })
  for (const [name, text] of Object.entries(files)) writeFileSync(part(name), text)
}

describe('found at start', () => {
  test.each([
    ['base and incremental file', ['1.base.rdb', '1.incr.aof']],
    ['a base alone', ['3.base.rdb']],
    ['a base of commands', ['2.base.aof', '7.incr.aof']],
    ['an incremental file alone', ['12.incr.aof']],
  ])('parts without a manifest: %s', (_, ends) => {
    const names = ends.map(end => `appendonly.aof.${end}`)
    put(Object.fromEntries(names.map(name => [name, 'data'])))
    const said = new Scene().refused()
    for (const name of names) {
      const [, seq, type] = /\.(\d+)\.(base|incr)/.exec(name)!
      expect(said).toContain(`file ${name} seq ${seq} type ${type![0]}`)
    }
    expect(said).toContain(`${MANIFEST} does not exist, but these files do`)
  })

  test('the manifest that is proposed is one', () => {
    put({
      'appendonly.aof.1.base.rdb': 'x',
      'appendonly.aof.2.incr.aof': '',
      'appendonly.aof.10.incr.aof': 'y',
    })
    const said = new Scene().refused()
    const lines = /its lines are: '(.*?)'\. 2\)/.exec(said)![1]!.split("', '")
    put({ [MANIFEST]: `${lines.join('\n')}\n` })
    const { base, incremental } = new Scene().find()
    expect([base?.seq, incremental.map(({ seq }) => seq)]).toEqual([1, [2, 10]])
  })

  test.each<[string, () => void, string]>([
    ['an empty manifest', () => put({ [MANIFEST]: '' }), 'Found an empty AOF manifest'],
    [
      'a manifest that is a folder',
      () => mkdirSync(part(MANIFEST), { recursive: true }),
      'Not a regular file',
    ],
    ['a folder that is a file', () => writeFileSync(part(''), 'x'), "Can't open or create append-only dir"],
    [
      'a part that is missing',
      () => put({ [MANIFEST]: LINES, 'appendonly.aof.1.base.rdb': 'x' }),
      'Unable to obtain the AOF file appendonly.aof.1.incr.aof length. stat: No such file or directory',
    ],
    [
      'a part that is a folder',
      () => {
        put({ [MANIFEST]: LINES, 'appendonly.aof.1.base.rdb': 'x' })
        mkdirSync(part('appendonly.aof.1.incr.aof'))
      },
      'The AOF file appendonly.aof.1.incr.aof cannot be loaded: Not a regular file',
    ],
    [
      'a part that is a pipe',
      () => {
        put({ [MANIFEST]: LINES, 'appendonly.aof.1.base.rdb': 'x' })
        execFileSync('mkfifo', [part('appendonly.aof.1.incr.aof')])
      },
      'The AOF file appendonly.aof.1.incr.aof cannot be loaded: Not a regular file',
    ],
  ])('%s', (_, make, reason) => {
    if (reason.startsWith("Can't open")) writeFileSync(join(directory, 'appendonlydir'), 'x')
    else make()
    expect(new Scene().refused()).toContain(reason)
  })

  test('an empty image is none; an empty base of commands may be', () => {
    put({ [MANIFEST]: LINES, 'appendonly.aof.1.base.rdb': '', 'appendonly.aof.1.incr.aof': 'data' })
    expect(new Scene().refused()).toContain('appendonly.aof.1.base.rdb is empty, which no RDB image is')
    put({ [MANIFEST]: LINES.replace('.rdb', '.aof'), 'appendonly.aof.1.base.aof': '' })
    expect(new Scene().find().base?.name).toBe('appendonly.aof.1.base.aof')
  })

  test('parts that no manifest names are named, left, and their numbers are not used again', () => {
    const left = { 'appendonly.aof.4.base.rdb': 'x', 'appendonly.aof.9.incr.aof': 'y', 'temp-77.rdb': 'z' }
    put({ ...left, [MANIFEST]: LINES, 'appendonly.aof.1.base.rdb': 'x', 'appendonly.aof.1.incr.aof': '' })
    const scene = new Scene()
    scene.files.found(scene.find())
    for (const name of Object.keys(left)) expect(scene.said.join('\n')).toContain(name)
    expect(scene.files.number()).toBeNull()
    expect([scene.files.manifest.baseSeq, scene.files.manifest.incrementalSeq]).toEqual([4, 9])
  })

  test('another stem is told of; empty parts are nothing', () => {
    put({ 'other.aof.manifest': LINES, 'other.aof.1.incr.aof': 'x', 'appendonly.aof.1.incr.aof': '' })
    const scene = new Scene()
    expect(scene.find()).toBe(EMPTY_MANIFEST)
    expect(scene.said.join('\n')).toContain('other.aof.manifest')
  })

  test('the first append only file was being made: with its base it is whole, without it is nothing', () => {
    const plan = 'temp-appendonly.aof.plan'
    put({ [plan]: LINES, 'appendonly.aof.1.incr.aof': 'logged' })
    expect(new Scene().find()).toBe(EMPTY_MANIFEST)
    expect(existsSync(part('appendonly.aof.1.incr.aof'))).toBe(false)
    put({ [plan]: LINES, 'appendonly.aof.1.incr.aof': 'logged', 'appendonly.aof.1.base.rdb': 'x' })
    const { base, incremental } = new Scene().find()
    expect([base?.seq, incremental.length, readFileSync(part(MANIFEST), 'latin1')]).toEqual([1, 1, LINES])
    // With files that belong to no manifest.
    rmSync(part(MANIFEST))
    put({ 'appendonly.aof.2.incr.aof': 'more' })
    expect(new Scene().refused()).toContain('appendonly.aof.2.incr.aof')
  })
})

test('a file is made only where there is none, whatever it is', async () => {
  put({ taken: 'data' })
  execFileSync('mkfifo', [part('pipe')])
  const disk = realAppendFiles(expect.fail)
  const error = (name: string, how: 'make' | 'open'): Promise<string | null> =>
    new Promise(resolve => disk[how](part(name), (_, error) => resolve(error)))
  expect(await error('taken', 'make')).toBe('File exists')
  expect(disk.makeNow(part('taken'))).toMatchObject({ reason: 'File exists' })
  expect(await error('missing', 'open')).toBe('No such file or directory')
  expect(await error('pipe', 'open')).toBe('No such device or address')
  expect(readFileSync(part('taken'), 'latin1')).toBe('data')
})

describe('with a server', () => {
  async function ask(server: ServerProcess, ...words: (string | number)[]): Promise<unknown> {
    const client = await server.connect()
    const reply = await client.send(...words)
    client.close()
    return plain(reply)
  }

  const rewritten = (server: ServerProcess, count: number): Promise<unknown> =>
    until(
      'the rewrite ends',
      async () => [await info(server, 'aof_rewrites'), await info(server, 'aof_rewrite_in_progress')].join(),
      now => now === `${count},0`,
    )

  test('one folder is written to by one server at a time', async () => {
    const server = await startHoldfast({ directory, args: ['--appendonly', 'yes'] })
    await ask(server, 'SET', 'a', 1)
    const second = startHoldfast({ directory, args: ['--appendonly', 'yes'] })
    await expect(second).rejects.toThrow('another server is running that writes to it')
    const other = await startHoldfast({ directory })
    const switchOn = async (): Promise<string> =>
      String(await ask(other, 'CONFIG', 'SET', 'appendonly', 'yes'))
    expect(await switchOn()).toContain('Unable to turn on AOF')
    await server.kill9()
    expect(await switchOn()).toBe('OK')
    await Promise.all([server, other].map(each => each.stop()))
  })

  test('two servers with an appendfilename each share a folder', async () => {
    const names = ['a.aof', 'b.aof']
    const start = (name: string): Promise<ServerProcess> =>
      startHoldfast({ directory, args: ['--appendonly', 'yes', '--appendfilename', name, '--save', ''] })
    for (const _ of ['made', 'loaded']) {
      const servers = await Promise.all(names.map(start))
      for (const [i, server] of servers.entries()) await ask(server, 'APPEND', 'k', names[i]!)
      await Promise.all(servers.map(server => server.stop()))
    }
    expect(readdirSync(part('')).filter(name => name.endsWith('.lock'))).toEqual([])
    const [first] = await Promise.all([start('a.aof')])
    expect(await ask(first!, 'GET', 'k')).toBe('a.aofa.aof')
    await first!.stop()
  })

  test('a folder that is removed while it is written to is made anew', async () => {
    const server = await startHoldfast({ directory, args: ['--appendonly', 'yes'] })
    await ask(server, 'SET', 'a', 1)
    rmSync(part(''), { recursive: true })
    await rewritten(server, 1)
    await ask(server, 'SET', 'b', 2)
    await server.kill9()
    await server.start()
    expect(await ask(server, 'MGET', 'a', 'b')).toEqual(['1', '2'])
    await server.stop()
  })

  test('data that is newer than what is loaded is named', async () => {
    put({
      [MANIFEST]: LINES,
      'appendonly.aof.1.base.rdb': '*1\r\n$4\r\nPING\r\n',
      'appendonly.aof.1.incr.aof': '',
    })
    const server = await startHoldfast({ directory })
    await expect
      .poll(() => server.output)
      .toContain('The append only file in appendonlydir is newer than what is loaded')
    await ask(server, 'SAVE')
    await server.stop()
    const other = await startHoldfast({ directory, args: ['--appendonly', 'yes'] })
    await expect
      .poll(() => other.takeNews())
      .toContain('dump.rdb is newer than the append only file in appendonlydir')
    await other.stop()
    // It was closed in order, which the last line of the file says.
    await other.start()
    expect(other.takeNews()).not.toContain('dump.rdb is newer')
    await other.stop()
  })

  test('what was saved after it was switched off is newer, and is loaded when the server restarts', async () => {
    const server = await startHoldfast({ directory, args: ['--appendonly', 'yes'] })
    await ask(server, 'SET', 'a', 1)
    await ask(server, 'CONFIG', 'SET', 'appendonly', 'no')
    await ask(server, 'SET', 'b', 2)
    await server.kill9()
    await server.start()
    // Nothing was saved: the file is all there is.
    expect(await ask(server, 'MGET', 'a', 'b')).toEqual(['1', null])
    await ask(server, 'CONFIG', 'SET', 'appendonly', 'no')
    await ask(server, 'SET', 'b', 2)
    await ask(server, 'SAVE')
    // A process that was killed over the first base of the next one has left this.
    writeFileSync(part('appendonly.aof.2.incr.aof'), '*1\r\n$4\r\nPING\r\n')
    await server.kill9()
    await server.start()
    expect(await ask(server, 'MGET', 'a', 'b')).toEqual(['1', '2'])
    const names = [
      'appendonly.aof.2.base.rdb',
      'appendonly.aof.2.incr.aof',
      'appendonly.aof.3.incr.aof',
      MANIFEST,
    ]
    await until(
      'the old files are gone',
      async () => readdirSync(part('')).filter(name => !name.endsWith('.lock')),
      left => left.join() === names.join(),
    )
    await ask(server, 'SET', 'c', 3)
    await server.kill9()
    await server.start()
    expect(await ask(server, 'MGET', 'a', 'b', 'c')).toEqual(['1', '2', '3'])
    await server.stop()
  })

  test('a link to a dump that is not there ends the start, and stays', async () => {
    symlinkSync('not-mounted/dump.rdb', join(directory, 'dump.rdb'))
    for (const appendonly of ['no', 'yes']) {
      await expect(startHoldfast({ directory, args: ['--appendonly', appendonly] })).rejects.toThrow(
        'dump.rdb is a link to a file that is not there',
      )
    }
    expect(readlinkSync(join(directory, 'dump.rdb'))).toBe('not-mounted/dump.rdb')
  })

  test('BGREWRITEAOF where no file can be made is refused at once', async () => {
    const server = await startHoldfast({ directory, args: ['--appendonly', 'yes'] })
    renameSync(part(''), join(directory, 'away'))
    writeFileSync(part(''), '')
    expect(String(await ask(server, 'BGREWRITEAOF'))).toContain("Can't execute an AOF background rewriting")
    rmSync(part(''))
    expect(await ask(server, 'BGREWRITEAOF')).toBe('Background append only file rewriting started')
    await server.stop()
  })

  test('a lost manifest ends the start; switched on while it runs, nothing that is there is changed', async () => {
    const server = await startHoldfast({ directory, args: ['--appendonly', 'yes'] })
    await ask(server, 'SET', 'a', 1)
    await server.kill9()
    rmSync(part(MANIFEST))
    const before = contents()
    await expect(server.start()).rejects.toThrow('Put the manifest back')
    expect(contents()).toEqual(before)
    const other = await startHoldfast({ directory })
    await ask(other, 'SET', 'b', 1)
    expect(await ask(other, 'CONFIG', 'SET', 'appendonly', 'yes')).toBe('OK')
    await rewritten(other, 1)
    await ask(other, 'BGREWRITEAOF')
    await rewritten(other, 2)
    const after = contents()
    before.delete('appendonlydir.seal')
    for (const [name, text] of before) expect([name, after.get(name)]).toEqual([name, text])
    expect(after.get(`appendonlydir/${MANIFEST}`)).toContain('appendonly.aof.3.base.rdb')
    await other.kill9()
    await server.start()
    expect(await ask(server, 'MGET', 'a', 'b')).toEqual([null, '1'])
    await server.stop()
  })

  test('switched on where the newest data is one that was never loaded, that one stays', async () => {
    const server = await startHoldfast({ directory })
    const switchOn = async (): Promise<void> => {
      expect(await ask(server, 'CONFIG', 'SET', 'appendonly', 'yes')).toBe('OK')
      await rewritten(server, 1)
    }
    await switchOn()
    await ask(server, 'SET', 'a', 1)
    // The configuration still says no.
    await server.kill9()
    await server.start()
    expect(await ask(server, 'GET', 'a')).toBe(null)
    server.takeNews()
    await switchOn()
    await ask(server, 'SET', 'b', 1)
    const kept = `${MANIFEST}.1-1`
    await expect.poll(() => server.takeNews()).toContain(`put ${kept} in the place of ${MANIFEST}`)
    // Its own files are deleted, as always.
    await ask(server, 'BGREWRITEAOF')
    await rewritten(server, 2)
    await until(
      'history goes',
      async () => existsSync(part('appendonly.aof.2.base.rdb')),
      there => !there,
    )
    await server.kill9()
    renameSync(part(kept), part(MANIFEST))
    const next = await startHoldfast({ directory, args: ['--appendonly', 'yes'] })
    expect(await ask(next, 'MGET', 'a', 'b')).toEqual(['1', null])
    await next.stop()
  })

  test('switched on where there is an append only file already, that one is replaced, not written over', async () => {
    const old = ['appendonly.aof.1.base.rdb', 'appendonly.aof.1.incr.aof']
    put({ [MANIFEST]: LINES, [old[0]!]: 'old', [old[1]!]: 'old' })
    for (const name of old) utimesSync(part(name), 0, 0)
    mkdirSync(join(directory, 'there'))
    writeFileSync(join(directory, 'there/appendonlydir'), 'x')
    const server = await startHoldfast({ directory, args: ['--enable-protected-configs', 'yes'] })
    await ask(server, 'SET', 'a', 1)
    const change = ['maxmemory', '1gb', 'appendonly', 'yes', 'dir', join(directory, 'there')]
    expect(String(await ask(server, 'CONFIG', 'SET', ...change))).toContain(
      "argument 'appendonly') - Unable to turn on",
    )
    const asked = await ask(server, 'CONFIG', 'GET', 'maxmemory', 'appendonly', 'dir')
    expect(asked).toEqual(['maxmemory', '0', 'appendonly', 'no', 'dir', directory])
    rmSync(join(directory, 'there/appendonlydir'))
    expect(await ask(server, 'CONFIG', 'SET', 'appendonly', 'yes')).toBe('OK')
    await rewritten(server, 1)
    const parts = (): string[] => readdirSync(part('')).filter(isNoLock).sort()
    const second = ['appendonly.aof.2.base.rdb', 'appendonly.aof.2.incr.aof', MANIFEST]
    await until(
      'the old ones go',
      async () => parts().join(),
      names => names === second.join(),
    )
    // In another directory, the next rewrite creates a new file; until then the old one is used.
    await ask(server, 'CONFIG', 'SET', 'dir', join(directory, 'there'))
    await ask(server, 'SET', 'b', 1)
    expect(readdirSync(join(directory, 'there'))).toEqual([])
    await ask(server, 'BGREWRITEAOF')
    await rewritten(server, 2)
    await ask(server, 'SET', 'c', 1)
    await server.kill9()
    expect(parts()).toEqual(second)
    rmSync(part(''), { recursive: true })
    renameSync(join(directory, 'there/appendonlydir'), part(''))
    expect(parts()).toEqual(['appendonly.aof.3.base.rdb', 'appendonly.aof.3.incr.aof', MANIFEST])
    const next = await startHoldfast({ directory, args: ['--appendonly', 'yes'] })
    expect(await ask(next, 'MGET', 'a', 'b', 'c')).toEqual(['1', '1', '1'])
    await next.stop()
  })
})
