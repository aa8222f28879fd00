/**
 * Tells the primaries that a restore begins and has ended (server/commands/replication/replconf-restore.ts).
 * Their backups then keep the state before it, and the same command finds its plan after an interruption.
 * Redis and Valkey answer with an error, and are restored without that.
 */
import { hash } from 'node:crypto'
import { Declined } from '../../core/connect/questioner.ts'
import { sentence } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { timeText } from '../../core/flags/times.ts'
import { randomHex, wallMs } from '../../core/io/ports.ts'
import { until } from '../../core/operation/patience.ts'
import { commandLine } from '../../core/output/hints.ts'
import { warn } from '../../core/output/output.ts'
import type { Pin } from '../backups/choice.ts'
import { flagWords } from '../backups/flags.ts'
import type { Destination } from './destination.ts'
import { isSelection, overwrites, type RestoreFlags } from './flags.ts'
import type { Opened, Origin } from './origin.ts'

/** After this time the same words are a new restore. */
const RESUME_MS = 24 * 3_600_000

export class Announcement {
  /** Of the interrupted restore that this one repeats. */
  pin: Pin | undefined
  /** Whether that one had found the target empty, so that its keys are no reason to refuse. */
  isAdmitted = false
  id = randomHex(4)
  /** A digest of the words that name the data. */
  private readonly request: string
  private readonly flags: RestoreFlags

  constructor({ path }: Pick<Origin, 'path'>, flags: RestoreFlags) {
    const { at, beforeFlush, from, history, timeline, match, onlyDb } = flags
    this.flags = flags
    this.request = hash(
      'sha1',
      JSON.stringify([
        path === '-' ? this.id : path,
        at,
        beforeFlush,
        from,
        history,
        timeline,
        match,
        onlyDb,
      ]),
    )
  }

  resume(destinations: readonly Destination[]): void {
    for (const { pending } of destinations) {
      const [, id, , request, time, mode, untilMs, kind, history] = pending?.split(' ') ?? []
      if (request !== this.request || !(Math.abs(wallMs() - Number(time)) < RESUME_MS)) continue
      this.id = id!
      this.isAdmitted = mode === 'fill'
      if (Number(untilMs) > 0) this.pin = { history, untilMs: Number(untilMs), isUndo: kind === 'undo' }
      if (!this.flags.quiet) warn(`Repeating the interrupted restore of ${timeText(Number(time))}.`)
      return
    }
  }

  /** Returns the time that undoes the restore; 0 if the target has not named one. */
  async begin(destinations: readonly Destination[], { sourceMs = 0, pin }: Partial<Opened>): Promise<number> {
    const mode = overwrites(this.flags) ? 'overwrite' : 'fill'
    const plan = [
      this.request,
      wallMs(),
      mode,
      pin?.untilMs ?? 0,
      pin?.isUndo ? 'undo' : 'whole',
      pin?.history ?? '',
    ]
    const times = await Promise.all(
      destinations.map(each => tell(each, 'RESTORE-BEGIN', [this.id, sourceMs, ...plan])),
    )
    return times.includes(0) ? 0 : times[0]!
  }

  async end(destinations: readonly Destination[], { sourceMs = 0 }: Partial<Opened>): Promise<void> {
    for (const each of destinations) await tell(each, 'RESTORE-END', [this.id, sourceMs])
  }
}

async function tell(
  { session, pending }: Destination,
  verb: string,
  words: (string | number)[],
): Promise<number> {
  if (pending === null) return 0
  const ask = async (): Promise<number | string> => {
    const reply = await session.request(['REPLCONF', verb, words.join(' ')])
    if (!(reply instanceof Declined)) return Number(reply)
    const refusal = sentence(`${session.where} refused the restore: ${reply.text}`)
    if (reply.text.startsWith('TRYAGAIN')) return refusal
    throw new Mistake(refusal)
  }
  return until(ask, { waitMs: session.patienceMs, strict: true, gaveUp: refusal => refusal })
}

/** Waits until the store has the present state: the restore's own writes may overflow what is held for it. */
export async function tellUndo(
  destinations: readonly Destination[],
  undoMs: number,
  flags: RestoreFlags,
): Promise<void> {
  const { before } = destinations[0]!
  if (before.backup === null) return
  if ((await Promise.all(destinations.map(each => each.awaitBackups()))).includes(undefined))
    warn('The backups lack the present state of the target; until they have it, this cannot be undone.')
  if (flags.quiet) return
  const { from, match, onlyDb } = flags
  const isOwnStore = (from ?? before.backup.location) === before.backup.location
  const access = isOwnStore ? flagWords(flags, 's3Endpoint', 's3Auth', 'credentialsFile', 'keyFile') : []
  const at = ['--at', timeText(undoMs || before.timeMs), ...access]
  // After a selection, --replace would also take back what clients have written to other keys.
  if (!isSelection(flags))
    return warn(`To undo this and all later writes: ${commandLine(['restore', '--replace', ...at])}`)
  const patterns = (match ?? []).flatMap(each => ['--match', each])
  const db = onlyDb === undefined ? [] : ['--only-db', `${onlyDb}`]
  warn(`To bring back what this overwrites: ${commandLine(['restore', ...at, ...patterns, ...db])}`)
}
