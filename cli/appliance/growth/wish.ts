/*
 * The files by which `holdfast up --shards` asks the supervisor of an appliance with sentinels for the nodes
 * of a cluster (docs/internals/growth.md). They stay until the growth is dropped or complete.
 */
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { count, type Infer, listOf, parsed, record, texts } from '../../../shared/replication/schema.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { PRIVATE, replace } from '../../core/local/edit-config.ts'

const wish = record({
  /** The process that runs the job. */
  pid: count,
  shards: count,
  port: count,
  busPort: count,
  /** `maxmemory`, and the directives for the proxy. */
  lines: listOf(texts),
})
export interface Wish extends Infer<typeof wish> {}

/** The nodes serve; they have failed, and why; the job has ended. */
type Note = 'ready' | 'failure' | 'ended'

/** Where the directories of the servers and sentinels go. */
export const FORMER = 'before-shards'

export class WishFiles {
  private readonly folder: string

  constructor(dataDirectory: string) {
    this.folder = join(dataDirectory, 'growing')
  }

  /** @throws Mistake if it is damaged */
  get wish(): Wish | null {
    const text = this.read('wish')
    const found = text === undefined ? null : parsed(text, wish)
    if (text !== undefined && found === null) throw new Mistake(`${join(this.folder, 'wish')} is damaged.`)
    return found
  }

  begin(wanted: Wish): void {
    this.remove()
    mkdirSync(this.folder, { recursive: true, mode: PRIVATE })
    replace(join(this.folder, 'wish'), JSON.stringify(wanted))
  }

  note(name: Note, text = ''): void {
    if (existsSync(this.folder)) replace(join(this.folder, name), text)
  }

  read(name: Note | 'wish'): string | undefined {
    const path = join(this.folder, name)
    try {
      return readFileSync(path, 'latin1')
    } catch (error) {
      if (existsSync(path)) throw error
      return undefined
    }
  }

  remove(): void {
    rmSync(this.folder, { recursive: true, force: true })
  }
}
