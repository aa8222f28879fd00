/* The files that each release wrote (record-files.ts) open with all that they hold. */
import { cpSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { askServer, showingNote } from '../../cli/kubernetes/last-primary.ts'
import { directoriesOfEachTest } from '../integration/persistence/saving-fixture.ts'
import { freePorts } from '../support/free-port.ts'
import { startHoldfast, startSentinel } from '../support/servers.ts'
import { dataOf, membershipOf, memoryOf, settingsOf, usersOf } from './contents.ts'
import { editSmallFiles } from './small-files.ts'
import { asker } from './tree.ts'

const files = join(import.meta.dirname, 'files')
const newDirectory = directoriesOfEachTest()
/** Nothing listens on these, so what the files name as other servers and sentinels is never reached. */
const first = await freePorts(4)
const withFreePorts = text => text.replace(/\b1700([1-4])\b/g, (_, n) => String(first + Number(n) - 1))

describe.each(readdirSync(files))('the files of %s', release => {
  const contents = JSON.parse(withFreePorts(readFileSync(join(files, release, 'contents.json'), 'utf8')))

  async function open(start, place, name) {
    const directory = newDirectory()
    cpSync(join(files, release, place), directory, { recursive: true })
    editSmallFiles(directory, withFreePorts)
    const process = await start({ directory, config: readFileSync(join(directory, name), 'latin1') })
    return { process, ask: asker(await process.connect()) }
  }

  test.each(Object.keys(contents.data))('data: %s', async place => {
    const { ask } = await open(startHoldfast, place, 'redis.conf')
    expect(await dataOf(ask)).toEqual(contents.data[place])
  })

  test.each(Object.keys(contents.configs))('settings and users: %s', async place => {
    const { ask } = await open(startHoldfast, place, 'redis.conf')
    // The command line of a test's server sets `save`.
    const { save, ...settings } = contents.configs[place].settings
    expect(await settingsOf(ask, Object.keys(settings))).toEqual(settings)
    expect(await usersOf(ask)).toEqual(contents.configs[place].users)
  })

  test.each(Object.keys(contents.sentinels))('what a sentinel knew: %s', async place => {
    const { process, ask } = await open(startSentinel, place, 'sentinel.conf')
    expect(await memoryOf(ask)).toEqual(contents.sentinels[place])
    await ask('SENTINEL FLUSHCONFIG')
    const saved = readFileSync(process.configPath, 'latin1').split('\n')
    const unasked = ['current-epoch 1', 'auth-user m watcher', 'auth-pass m pw', 'rename-command m config C']
    expect(saved).toEqual(expect.arrayContaining(unasked.map(line => `sentinel ${line}`)))
  })

  test.each(Object.keys(contents.imports ?? {}))('an interrupted import is undone: %s', async place => {
    const { keys, importedSlot } = contents.imports[place]
    const { ask } = await open(startHoldfast, place, 'redis.conf')
    expect((await ask('KEYS *')).sort()).toEqual(keys)
    await expect.poll(() => ask('CLUSTER', 'COUNTKEYSINSLOT', importedSlot)).toBe(0)
    expect((await ask('KEYS *')).sort()).toEqual(keys)
  })

  if (contents.member !== undefined) {
    test('the state of a member of a sync set', async () => {
      const { ask } = await open(startHoldfast, 'quorum', 'redis.conf')
      await expect.poll(() => membershipOf(ask)).toEqual(contents.member)
      expect(await ask('INCR confirmed')).toBe(2)
    })
  }

  if (contents.recordedMember !== undefined) {
    test('the state of a member with a record', async () => {
      const { ask } = await open(startHoldfast, 'recorded', 'redis.conf')
      await expect.poll(() => membershipOf(ask)).toEqual(contents.recordedMember)
      await expect.poll(() => ask('INFO everything')).toContain('deployment_state:confirmed')
      expect(await ask('INCR confirmed')).toBe(2)
    })
  }

  if (contents.note === undefined) return
  test("a pod's note of the last primary", async () => {
    const peer = { host: '127.0.0.1', port: await freePorts(1) }
    const pod = { dataDirectory: join(files, release, 'pod'), port: peer.port, password: '', secure: null }
    const told = await showingNote(pod, peer.host, () => askServer(pod, peer))
    expect(told.primary).toEqual(contents.note)
    expect(told.since).toBeGreaterThan(0)
  })
})
