/**
 * Sends lost writes to the active site, each once. They go in transactions that also set a key to the number
 * and the digest of the writes so far. So a repeated command continues, from any machine, and so does one
 * with the longer file of another server.
 */
import { createHash } from 'node:crypto'
import { encodeRequest } from '../../shared/resp/request.ts'
import { Mistake } from '../mistake.ts'
import type { Session } from '../tools/connect/session.ts'
import { errorIn, Pipeline, type Value } from '../tools/connect/values.ts'
import { sentence } from '../tools/failure.ts'
import { count, warn } from '../tools/output.ts'
import { lineOf, type Request, type Write } from './lost-file.ts'

const BATCH_WRITES = 500
const BATCH_BYTES = 256 * 1024
const SHOWN_CHARS = 200

export class Replay {
  readonly counts = { earlier: 0, applied: 0, skipped: 0, failed: 0 }
  private readonly session: Session
  private readonly key: string
  private readonly skips: ReadonlySet<string>
  private readonly digest = createHash('sha256')
  /** The number of writes in the digest. */
  private taken = 0
  /** The key's value, as far as this run knows. */
  private stored: Value = null

  constructor(session: Session, title: string, skips: ReadonlySet<string>) {
    this.session = session
    this.key = `holdfast:${title}`
    this.skips = skips
  }

  private get progress(): string {
    return `${this.taken} ${this.digest.copy().digest('hex')}`
  }

  /** @throws Mistake */
  async run(writes: Generator<Write>): Promise<void> {
    this.stored = await this.watch()
    if (this.stored !== null) this.passEarlier(writes, Number.parseInt(String(this.stored), 10))
    let batch: Write[] = []
    let bytes = 0
    for (const write of writes) {
      if (!write.isJoined && (batch.length >= BATCH_WRITES || bytes >= BATCH_BYTES)) {
        await this.send(batch)
        batch = []
        bytes = 0
      }
      bytes += this.take(write)
      if (this.skips.has(write.request[0])) this.counts.skipped++
      else batch.push(write)
    }
    if (this.progress !== this.stored) await this.send(batch)
  }

  /** Returns its size. */
  private take({ db, request }: Write): number {
    const bytes = encodeRequest([db, ...request])
    this.digest.update(bytes)
    this.taken++
    return bytes.length
  }

  private passEarlier(writes: Iterator<Write>, earlier: number): void {
    while (this.taken < earlier) {
      const next = writes.next()
      if (next.done) break
      this.take(next.value)
    }
    this.counts.earlier = earlier
    if (this.progress === this.stored) return
    const other = this.taken < earlier ? 'a longer' : 'a different'
    throw new Mistake(
      `Nothing was changed: ${count(earlier, 'write')} of this loss came from ${other} file already. ` +
        `To replay all of this one too, delete the key ${this.key}; writes in both then count twice.`,
    )
  }

  private async exchange(requests: readonly Request[]): Promise<Value> {
    const { session } = this
    const replies = await session.exchange(requests.reduce((all, each) => all.add(each), new Pipeline()))
    const at = replies.findIndex(reply => errorIn(reply) !== null)
    if (at < 0) return replies.at(-1)!
    throw new Mistake(sentence(`${session.where} refused ${requests[at]![0]}: ${errorIn(replies[at])}`))
  }

  /** Also tries what must not fail later: a write would then go outside its transaction, or its database. */
  private watch(databases: Iterable<string> = []): Promise<Value> {
    const selects = [...databases, '0'].map((db): Request => ['SELECT', db])
    return this.exchange([['MULTI'], ['DISCARD'], ...selects, ['WATCH', this.key], ['GET', this.key]])
  }

  private async send(batch: readonly Write[]): Promise<void> {
    const { counts, key, progress } = this
    const requests = batch.flatMap(({ db, request }, i): Request[] =>
      db === (batch[i - 1]?.db ?? '0') ? [request] : [['SELECT', db], request],
    )
    const isOurs = (await this.watch(new Set(batch.map(({ db }) => db)))) === this.stored
    const replies =
      isOurs &&
      (await this.exchange([['MULTI'], ...requests, ['SELECT', '0'], ['SET', key, progress], ['EXEC']]))
    if (!Array.isArray(replies)) throw new Mistake('Another replay is running, or the primary has changed.')
    this.stored = progress
    for (const [i, request] of requests.entries()) {
      if (request[0] === 'SELECT') continue
      const error = errorIn(replies[i])
      counts[error === null ? 'applied' : 'failed']++
      if (error !== null) warn(`${lineOf(request).slice(0, SHOWN_CHARS)}: ${error}`)
    }
  }
}
