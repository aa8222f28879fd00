/*
 * Cuts the power of a plain `holdfast up` under load. Its directory is on an ext4 of its own, which is shut
 * down without a flush, so that all unsynced pages are lost. Each start then sees a new boot ID.
 */
import { execFileSync, spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import { python } from '../clients/client.ts'

const WRITERS = 8
const CONTROL_CUTS = 3
/** EXT4_IOC_SHUTDOWN, with EXT4_GOING_FLAGS_NOLOGFLUSH. */
const SHUT_DOWN =
  "import fcntl,os,struct,sys; fcntl.ioctl(os.open(sys.argv[1],0),0x8004587d,struct.pack('I',2))"

const [directory, rounds] = process.argv.slice(2)
const [image, disk, bootId] = ['disk.img', 'disk', 'boot-id'].map(name => join(directory, name))
const tool = join(import.meta.dirname, '../../../dist/cli/main.js')

async function boot(flags: string[]) {
  execFileSync('mount', ['-o', 'loop', image, disk])
  writeFileSync(bootId, `${randomUUID()}\n`)
  const script = 'mount --bind "$0" /proc/sys/kernel/random/boot_id && "$@"'
  const up = [process.execPath, tool, 'up', '--data', join(disk, 'data'), ...flags]
  const apart = ['--pid', '--mount-proc', '--kill-child', 'sh', '-c', script, bootId]
  const machine = spawn('unshare', [...apart, ...up], { stdio: ['ignore', 'pipe', 'inherit'] })
  const ended = once(machine, 'close')
  const said: string[] = []
  for await (const line of createInterface(machine.stdout)) {
    said.push(line)
    const url = /redis:\/\/\S*:16379/.exec(line)?.[0]
    if (url === undefined) continue
    setImmediate(() => machine.stdout.resume())
    return {
      connect: () =>
        new Redis(url, { retryStrategy: null, password: process.env.HOLDFAST_PASSWORD }).on(
          'error',
          () => {},
        ),
      async cut(): Promise<void> {
        execFileSync(python, ['-c', SHUT_DOWN, disk])
        machine.kill('SIGKILL')
        await ended
        execFileSync('umount', ['--lazy', disk])
        // Until the last process has ended, a mount would get the dead file system again.
        for (let tries = 0; tries < 300 && execFileSync('losetup', ['-j', image]).length > 0; tries++)
          await sleep(100)
      },
    }
  }
  throw new Error(`up has not started:\n${said.join('\n')}`)
}

/** Returns how many confirmed writes were lost. */
async function series(flags: string[], cuts: number): Promise<number> {
  rmSync(image, { force: true })
  execFileSync('mkfs.ext4', ['-q', image, '2G'])
  const keys = Array.from({ length: WRITERS }, (_, n) => `counter:${n}`)
  let confirmed = keys.map(() => 0)
  let [lost, writes] = [0, 0]
  for (let cut = 0; ; cut++) {
    const machine = await boot(flags)
    const clients = keys.map(() => machine.connect())
    const found = (await clients[0].mget(keys)).map(Number)
    for (const [at, count] of found.entries()) lost += Math.max(0, confirmed[at] - count)
    confirmed = found
    const write = async (client: Redis, at: number): Promise<void> => {
      for (; ; writes++) confirmed[at] = await client.incr(keys[at])
    }
    const writers = Promise.allSettled(cut < cuts ? clients.map(write) : [])
    if (cut < cuts) await sleep(1000 + 2000 * Math.random())
    await machine.cut()
    await writers
    if (cut === cuts) break
  }
  console.log(`up ${flags.join(' ')}: ${cuts} cuts, ${writes} confirmed writes, ${lost} lost`)
  return lost
}

// `up` prints the password only when it is new.
process.env.HOLDFAST_PASSWORD = randomUUID()
execFileSync('ip', ['link', 'set', 'lo', 'up'])
mkdirSync(disk)
const lost = await series([], Number(rounds))
// Without a loss here, the cuts would show nothing.
const lostInControl = await series(['--quorum-writes', 'receipt'], CONTROL_CUTS)
process.exitCode = lost === 0 && lostInControl > 0 ? 0 : 1
