/*
 * What the flags of `holdfast up` last said about each topic. The same line is typed for every start, so a
 * flag counts only when it says something new, like an edit of a file. Values may be passwords, so only
 * their digests are kept.
 */
import { createHmac, randomBytes } from 'node:crypto'
import { existsSync, mkdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { readEdited } from '../../shared/io/disk/config-files.ts'
import { type Infer, pairsOf, parsed, record, text, texts } from '../../shared/replication/schema.ts'
import { Mistake } from '../core/errors/mistake.ts'
import { PRIVATE, replace } from '../core/local/edit-config.ts'

const savedFlags = record({
  salt: text,
  /** By topic. */
  digests: pairsOf(text, text),
  /** The topics whose flags came with --force. */
  forced: texts,
})

export class LastFlags {
  /** --force has been added to a line that says nothing new, so all of it counts again. */
  private readonly insists: boolean
  private readonly path: string
  private readonly salt: string
  private readonly last: Map<string, string>
  private readonly now: ReadonlyMap<string, string>
  private readonly isForced: boolean
  private readonly forced: readonly string[]

  /**
   * @param said by topic, what the flags of this run say
   * @param isNew no server has files, so nothing can be taken back
   */
  constructor(dataDirectory: string, said: ReadonlyMap<string, unknown>, isForced: boolean, isNew: boolean) {
    this.path = join(dataDirectory, 'flags', 'last.json')
    const saved: Infer<typeof savedFlags> | null =
      isNew || !existsSync(this.path)
        ? { salt: randomBytes(16).toString('hex'), digests: [], forced: [] }
        : parsed(readEdited(this.path), savedFlags)
    if (saved === null) throw new Mistake(`${this.path} is damaged; remove it.`)
    const digestOf = (value: unknown) =>
      createHmac('sha256', saved.salt).update(JSON.stringify(value)).digest('hex')
    this.salt = saved.salt
    this.last = new Map(saved.digests)
    this.now = new Map([...said].map(([topic, value]) => [topic, digestOf(value)]))
    this.isForced = isForced
    this.forced = [...saved.forced.filter(topic => !said.has(topic)), ...(isForced ? said.keys() : [])]
    this.insists =
      isForced &&
      !saved.forced.some(topic => said.has(topic)) &&
      [...this.now].every(([topic, digest]) => this.last.get(topic) === digest)
  }

  knows(topic: string): boolean {
    return this.last.has(topic)
  }

  repeats(topic: string): boolean {
    return !this.insists && this.now.has(topic) && this.now.get(topic) === this.last.get(topic)
  }

  /** Tells of a flag that was passed over. */
  keeping(
    what: string,
    remedy = this.isForced ? 'a run without --force, then one with it,' : '--force',
  ): string {
    return `Keeping ${what}, as changed after the flag was given; ${remedy} applies the flag, unchecked.`
  }

  /** When the flags have had their effect. */
  save(except: readonly string[] = []): void {
    if (this.now.size === 0 && !existsSync(this.path)) return
    const digests = [
      ...new Map([...this.last, ...[...this.now].filter(([topic]) => !except.includes(topic))]),
    ]
    mkdirSync(dirname(this.path), { recursive: true, mode: PRIVATE })
    replace(this.path, `${JSON.stringify({ salt: this.salt, digests, forced: this.forced })}\n`)
  }
}
