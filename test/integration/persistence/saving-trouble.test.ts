/*
 * Files that cannot be loaded, and files that cannot be written; compared with redis-server where both print
 * the same.
 */
import { execFileSync } from 'node:child_process'
import { mkdirSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { errors } from '../../../shared/resp/errors.ts'
import { freePort } from '../../support/free-port.ts'
import { ServerProcess, startHoldfast, startRedis } from '../../support/servers.ts'
import { ask, digest, directoriesOfEachTest, fillAll, info, saved } from './saving-fixture.ts'

const newDirectory = directoriesOfEachTest()
const makers = { Holdfast: startHoldfast, 'redis-server': startRedis }
const names = Object.keys(makers) as (keyof typeof makers)[]

describe('a file that cannot be loaded', () => {
  let whole: Buffer | null = null

  /** A valid file, written once. */
  async function goodFile(): Promise<Buffer> {
    if (whole !== null) return whole
    const directory = newDirectory()
    const server = await startHoldfast({ directory })
    await fillAll(server, false)
    await ask(server, 'SAVE')
    await server.stop()
    whole = readFileSync(join(directory, 'dump.rdb'))
    return whole
  }

  const damages: [string, (file: Buffer) => Buffer, RegExp][] = [
    ['cut off', file => file.subarray(0, file.length >> 1), /ends? .*at byte offset \d+/],
    [
      'changed in one byte',
      file => {
        const copy = Buffer.from(file)
        copy[file.length - 4]! ^= 1
        return copy
      },
      /checksum.*at byte offset \d+/i,
    ],
    [
      'overwritten in the middle',
      file => {
        const copy = Buffer.from(file)
        copy.fill(0xff, file.length >> 1, (file.length >> 1) + 1000)
        return copy
      },
      /at byte offset \d+/,
    ],
  ]

  test.each(damages)(
    '%s: the server does not start, says where, and leaves it alone',
    async (_, damage, why) => {
      const directory = newDirectory()
      const file = damage(await goodFile())
      writeFileSync(join(directory, 'dump.rdb'), file)
      const args = ['--save', '3600 1']
      const server = new ServerProcess('holdfast', false, await freePort(), { directory, args })
      await expect(server.start()).rejects.toThrow('ended with 1')
      const line = /^.*The RDB file (\S+) cannot be loaded: (.*)$/m.exec(server.output)
      expect(line?.[1], server.output).toBe('dump.rdb')
      expect(line?.[2]).toMatch(why)
      expect(server.output).not.toContain('Ready to accept connections')
      expect(readdirSync(directory)).toEqual(['dump.rdb'])
      expect(readFileSync(join(directory, 'dump.rdb')).equals(file)).toBe(true)
    },
  )

  test.each(['mkdir', 'mkfifo'])('what %s makes is no such file', async make => {
    const directory = newDirectory()
    execFileSync(make, [join(directory, 'dump.rdb')])
    const server = new ServerProcess('holdfast', false, await freePort(), { directory })
    await expect(server.start()).rejects.toThrow('ended with 1')
    await expect
      .poll(() => server.output)
      .toContain('Fatal error loading the DB: Not a regular file. Exiting.')
  })
})

describe.each(names)('a file that cannot be written, %s', name => {
  /** Starts a background save and waits for its end; returns its status. */
  async function save(server: ServerProcess): Promise<string | undefined> {
    expect(await ask(server, 'BGSAVE')).toMatch(/^\+Background saving started/)
    await saved(server)
    return info(server, 'rdb_last_bgsave_status')
  }

  async function refuses(server: ServerProcess): Promise<void> {
    const refusal = `-${errors.misconf}`
    expect(await ask(server, 'SET', 'a', 2)).toBe(refusal)
    expect(await ask(server, 'PING')).toBe(refusal)
    expect(await ask(server, 'GET', 'a')).toBe('"1"')
    expect(await ask(server, 'SAVE')).toBe('-ERR')
    expect(await ask(server, 'DEBUG', 'RELOAD')).toBe('-ERR')
  }

  async function writes(server: ServerProcess): Promise<void> {
    expect(await ask(server, 'PING')).toBe('+PONG')
    expect(await ask(server, 'SET', 'a', 1)).toBe('+OK')
  }

  test('because the folder is gone', async () => {
    const directory = newDirectory()
    const work = join(directory, 'work')
    mkdirSync(work)
    const args = ['--save', '3600 1', '--dir', work, '--enable-protected-configs', 'yes']
    const server = await makers[name]({ directory, args })
    await writes(server)
    rmdirSync(work)
    expect(await save(server)).toBe('err')
    await refuses(server)
    expect(await info(server, 'rdb_changes_since_last_save')).toBe('1')
    await ask(server, 'CONFIG', 'SET', 'stop-writes-on-bgsave-error', 'no')
    await writes(server)
    await ask(server, 'CONFIG', 'SET', 'stop-writes-on-bgsave-error', 'yes')
    await refuses(server)
    await ask(server, 'CONFIG', 'SET', 'save', '')
    await writes(server)
    await ask(server, 'CONFIG', 'SET', 'save', '3600 1')
    await refuses(server)
    expect(await ask(server, 'CONFIG', 'SET', 'dir', directory)).toBe('+OK')
    expect(await save(server)).toBe('ok')
    await writes(server)
    expect(readdirSync(directory)).toEqual(['dump.rdb'])
  })

  test('because a folder has its name', async () => {
    const directory = newDirectory()
    const args = ['--save', '3600 1', '--dbfilename', 'taken', '--enable-protected-configs', 'yes']
    const server = await makers[name]({ directory, args })
    await writes(server)
    mkdirSync(join(directory, 'taken'))
    expect(await save(server)).toBe('err')
    await refuses(server)
    expect(await ask(server, 'CONFIG', 'SET', 'dbfilename', 'free')).toBe('+OK')
    const before = await digest(server)
    expect(await save(server)).toBe('ok')
    await writes(server)
    expect(await ask(server, 'DEBUG', 'RELOAD')).toBe('+OK')
    expect(await digest(server)).toBe(before)
    expect(readdirSync(directory).toSorted()).toEqual(['free', 'taken'])
  })
})
