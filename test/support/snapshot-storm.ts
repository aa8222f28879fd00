/**
 * Saves by a worker while the main thread changes and moves everything it can: the file must contain exactly
 * the data that existed when the save began. A save that meets a fault must fail and change nothing.
 * `snapshot-worker.test.ts` runs this for seconds, `soak-snapshot.ts` for any time.
 */
import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { getCompileCacheDir } from 'node:module'
import { join } from 'node:path'
import { setImmediate as round, setTimeout as sleep } from 'node:timers/promises'
import type { Worker } from 'node:worker_threads'
import { Upkeep } from '../../server/engine/upkeep.ts'
import { beginCommandFile } from '../../server/persistence/commands/command-file.ts'
import type { ImageFile } from '../../server/persistence/image-file.ts'
import { beginRdbFile } from '../../server/persistence/open-image.ts'
import { contents, roomOfCommands, Subject } from '../unit/keyspace/snapshot-scene.ts'
import { roomWith } from '../unit/persistence/saving-scene.ts'
import { idle, realDisk } from './real-disk.ts'
import { Shaker } from './shaker.ts'

const KEYS = 20_000
const DATA_BYTES = 20 * 1024 * 1024

const POLICIES = ['allkeys-lru', 'allkeys-lfu', 'allkeys-random', 'volatile-ttl']

// Each new thread loads the sources, and takes the place of compiled code from this variable.
process.env.NODE_COMPILE_CACHE ??= getCompileCacheDir() ?? ''

/** All threads that were started. */
export const threads: Worker[] = []
process.on('worker', thread => threads.push(thread))
export const killThreads = (): Promise<unknown> => Promise.all(threads.map(thread => thread.terminate()))

/** Sets the soft limit on the size of this process's files; returns the previous one. */
function limitFileSize(bytes: string): string {
  const prlimit = (...args: string[]) => execFileSync('prlimit', [`--pid=${process.pid}`, ...args])
  const before = prlimit('--fsize', '--output=SOFT', '--noheadings').toString().trim()
  prlimit(`--fsize=${bytes}:`)
  return before
}

/**
 * The faults in the middle of a save, and the error that each must cause. A limit on the size of files stands
 * in for a full disk, which only root could mount: both make write(2) fail after a part of the bytes.
 */
export const FAULTS = { 'dead worker': 'the thread that writes it has ended', 'full disk': 'File too large' }
export type Fault = keyof typeof FAULTS

export interface Save {
  readonly image: ImageFile
  /** Null, or the reason of the failure. */
  readonly ended: Promise<string | null>
}

/** A server full of small values of every kind, and some large ones. */
export class Storm extends Subject {
  private readonly disk = realDisk(false)
  private readonly directory: string
  private readonly upkeep = new Upkeep(this.room.server)
  readonly shaker: Shaker
  /** The number of records that workers read, and of copies that the main thread made for them. */
  found = 0
  copied = 0

  constructor(seed: number, directory: string) {
    super(seed)
    this.directory = directory
    this.shaker = new Shaker(this.keyspace, seed)
    this.fill(0, 600)
    this.fill(1, 600)
    this.refill()
  }

  /** With less data, the main thread would save alone. */
  private refill(): void {
    while (this.keyspace.reclaim());
    while (this.keyspace.arena.used < DATA_BYTES)
      this.changeSmall(this.random.below(2), this.random.below(KEYS))
  }

  /** One change of a small key: strings of all lengths, packed collections, expiry, names. */
  private changeSmall(db: number, n: number): void {
    const { random } = this
    const key = `k${n}`
    this.say('SELECT', db)
    const text = `${n} `.repeat(random.below(random.below(10) === 0 ? 4000 : 60))
    switch (random.below(16)) {
      case 0:
        return void this.say('HSET', `h${n}`, 'a', n, `b${random.below(9)}`, text.slice(0, 60))
      case 1:
        return void this.say('RPUSH', `l${n}`, n, text.slice(0, 60))
      case 2:
        return void this.say('SADD', `s${n}`, random.below(99), random.below(99))
      case 3:
        return void this.say('ZADD', `z${n}`, n, random.below(9))
      case 4:
        return void this.say('APPEND', key, text)
      case 5:
        return void this.say('SETRANGE', key, random.below(200), 'in the middle')
      case 6:
        return void this.say('PEXPIRE', key, 1 + random.below(1_000_000))
      case 7:
        return void this.say('DEL', key, `h${n}`)
      case 8:
        return void this.say('RENAME', key, `k${random.below(KEYS)}`)
      case 9:
        return void this.say('HPEXPIRE', `h${n}`, 1 + random.below(1_000_000), 'FIELDS', 1, 'a')
      case 10:
        return void this.say('SADDEX', `s${n}`, 'PX', 1 + random.below(1_000_000), 'MEMBERS', 1, 'a')
      case 11:
        return void this.say('BLESS', random.below(2) === 0 ? 'SET' : 'CLEAR', key, 'NO-EVICT')
      case 12:
        return void this.say('GET', key)
      default:
        return void this.say('SET', key, text)
    }
  }

  private storm(): void {
    const { random } = this
    const changes = random.below(400)
    for (let n = 0; n < changes; n++) this.changeSmall(random.below(2), random.below(KEYS))
    if (random.below(4) === 0) this.change()
    if (random.below(8) === 0) this.press()
    this.shaker.shake()
    this.upkeep.tick()
    this.upkeep.slice()
  }

  /** Lowers maxmemory below the memory in use for a moment, so that some keys are evicted. */
  private press(): void {
    const { random, upkeep } = this
    const { server } = this.room
    const limit = Math.max(1, Math.floor(server.countedMemory()) - random.below(50_000))
    server.store.set([
      ['maxmemory', String(limit)],
      ['maxmemory-policy', POLICIES[random.below(POLICIES.length)]!],
    ])
    upkeep.configure()
    upkeep.eviction.makeRoom()
    server.store.set([['maxmemory', '0']])
  }

  /** Starts a save to a file in the directory, as RDB or as commands. */
  begin(name = 'whole', asCommands = false): Save {
    const { disk, directory, room } = this
    this.refill()
    const { promise, resolve } = Promise.withResolvers<string | null>()
    const names = { temporary: join(directory, 'temp'), name: join(directory, name) }
    const events = { wake() {}, ended: resolve }
    const image = asCommands
      ? beginCommandFile(room.server, disk, names, events)
      : beginRdbFile(room.server, disk, names, { place: null, ...events })
    return { image, ended: promise }
  }

  /** Changes data until the save has ended, or `until` returns true. */
  async during({ image }: Save, until = (): boolean => false): Promise<void> {
    // The worker takes a while to start. If everything had changed by then, the two threads would never
    // compete.
    while (image.found < 100 && !image.done && !until()) {
      if (image.found === 0) await sleep(1)
      await this.pass(image)
    }
    while (!image.done && !until()) {
      this.storm()
      await this.pass(image)
    }
  }

  private async pass(image: ImageFile): Promise<void> {
    image.slice(500)
    await round()
  }

  /** Resolves when no thread is writing a file. */
  idle(): Promise<void> {
    return idle(this.disk)
  }

  /** Saves with a fault, after a save that succeeded; returns what is wrong afterwards, or null. */
  async fail(fault: Fault): Promise<string | null> {
    const { directory, keyspace, random } = this
    const file = readFileSync(join(directory, 'whole'))
    const limit = fault === 'full disk' ? limitFileSize(String(1 + random.below(500_000))) : null
    const save = this.begin()
    try {
      await this.during(save, () => fault === 'dead worker' && save.image.found > 500)
      const data = contents(keyspace)
      if (fault === 'dead worker') await killThreads()
      while (!save.image.done) await this.pass(save.image)
      const error = await save.ended
      if (error !== FAULTS[fault]) return `the save ended with: ${error}`
      if (contents(keyspace) !== data) return 'the data has changed'
    } finally {
      if (limit !== null) limitFileSize(limit)
    }
    await this.idle()
    if (keyspace.snapshotRunning) return 'the snapshot still runs'
    if (readdirSync(directory).includes('temp')) return 'the temporary file is left'
    return readFileSync(join(directory, 'whole')).equals(file) ? null : 'the last file has changed'
  }

  /** Saves once; returns the difference between the old data and the file, or null. */
  async save(asCommands = false): Promise<string | null> {
    const { directory, keyspace } = this
    this.refill()
    const then = contents(keyspace)
    const keys = keyspace.keys()
    const save = this.begin('whole', asCommands)
    await this.during(save)
    const error = await save.ended
    if (error !== null) return error
    const { found, written } = save.image
    if (written !== keys) return `${written} keys were written, not ${keys}`
    this.found += found
    this.copied += written - found
    const file = readFileSync(join(directory, 'whole'))
    const loaded = (asCommands ? roomOfCommands(file) : roomWith(file)).server.keyspace
    if (loaded.keys() !== keys) return `the file has ${loaded.keys()} keys, not ${keys}`
    return contents(loaded) === then ? null : 'the file holds something else'
  }
}
