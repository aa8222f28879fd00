/*
 * An application as a process on a host of the lab. Its program is the connection example of its library in
 * docs/migration.md, with the lab's addresses, followed by a loop of writes (writer.ts, writer.py).
 * Its standard output is its journal, and its errors go to a log.
 */
import type { ChildProcess } from 'node:child_process'
import { openSync, readFileSync, readSync } from 'node:fs'
import { join } from 'node:path'
import type { Daemon } from '../appliance/daemon.ts'
import { listKey, type Write } from '../history.ts'
import type { Host } from '../network.ts'

export const libraries = ['ioredis', 'node-redis', 'redis-py'] as const
export type Library = (typeof libraries)[number]

/** Debian's python3-redis serves Debian's interpreter, which need not be the first on the PATH. */
export const python = '/usr/bin/python3'

const root = join(import.meta.dirname, '../../..')
const pauseMs = 20
const buffer = Buffer.alloc(64 * 1024)

/** The example of a library, up to its first request. */
function documentedSetup(library: Library, sentinels: readonly Daemon[]): string {
  const page = readFileSync(join(root, 'docs/migration.md'), 'utf8')
  const setup = new RegExp(`### ${library} .*?\`\`\`\\w+\n(.*?)\n(await )?redis\\.set\\(`, 's').exec(
    page,
  )?.[1]
  if (setup === undefined) throw new Error(`docs/migration.md has no example for ${library}`)
  return sentinels.reduce((text, { host }) => text.replace('127.0.0.1', host.address), setup)
}

function command(library: Library, name: string, sentinels: readonly Daemon[]): string[] {
  const setup = documentedSetup(library, sentinels)
  const call = `write(redis, '${listKey}', '${name}', ${pauseMs})`
  if (library === 'redis-py') {
    return [python, '-c', [setup, readFileSync(join(import.meta.dirname, 'writer.py')), call].join('\n')]
  }
  const writer = `import { write } from '${new URL('./writer.ts', import.meta.url)}'`
  return [process.execPath, '--input-type=module', '--eval', [writer, setup, `await ${call}`].join('\n')]
}

export class Client {
  readonly library: Library
  readonly name: string
  private readonly child: ChildProcess
  private readonly journal: number
  private unfinishedLine = ''
  private readonly writes: Write[] = []

  constructor(library: Library, side: string, host: Host, sentinels: readonly Daemon[], directory: string) {
    this.library = library
    this.name = `${library}-${side}`
    const path = join(directory, this.name)
    this.child = host.spawn(command(library, this.name, sentinels), {
      cwd: root,
      stdio: ['ignore', openSync(`${path}.journal`, 'a'), openSync(`${path}.log`, 'a')],
    })
    this.journal = openSync(`${path}.journal`, 'r')
  }

  get pid(): number {
    return this.child.pid!
  }

  /** The writes that were acknowledged since the last `take`. */
  read(): readonly Write[] {
    if (this.child.exitCode !== null) throw new Error(`the client ${this.name} has exited`)
    for (let size = readSync(this.journal, buffer); size > 0; size = readSync(this.journal, buffer)) {
      const lines = (this.unfinishedLine + buffer.toString('latin1', 0, size)).split('\n')
      this.unfinishedLine = lines.pop()!
      for (const line of lines) {
        const [value = '', sent, acknowledged, server = ''] = line.split(' ')
        this.writes.push({ value, sent: Number(sent), acknowledged: Number(acknowledged), server })
      }
    }
    return this.writes
  }

  take(): Write[] {
    this.read()
    return this.writes.splice(0)
  }
}
