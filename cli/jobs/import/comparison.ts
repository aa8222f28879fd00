/** Reads keys on both sides, and finds those whose values or expiry times differ. */
import { FOOTER } from '../../../server/rdb/dump-payload.ts'
import { typeName } from '../../../server/rdb/rdb-format.ts'
import { TOO_LARGE } from '../../core/connect/values.ts'
import { PayloadDigests, ValueDigest } from './digests.ts'
import { KeyTask } from './key-task.ts'
import { runReaders } from './readers/run.ts'
import type { Side } from './side.ts'
import { ABSENT, type Means, NEVER, readWhole, type Whole } from './whole.ts'

/** Clocks may differ by so much. What expires within this time need not be on both sides. */
export const SKEW_MS = 1000
/** How exact an expiry time is that was computed from PTTL. */
const PTTL_ERROR_MS = 2000

const ONLY_ON_TARGET = 'only on the target'
const MISSING = 'missing on the target'

export class Comparison extends KeyTask {
  /** What copying again would not mend. */
  readonly losses = new Map<string, string>()

  protected async whole(keys: readonly string[], means: Means): Promise<string[]> {
    const { source, target } = this.route
    const read = (side: Side): Promise<Whole[]> => readWhole(side, this.db, keys, means)
    const [originals, copies] = await Promise.all([read(source), read(target)])
    const now = source.now + SKEW_MS
    // A payload still has the fields that have expired by the target's clock.
    const isAhead = target.now > now
    let digests: PayloadDigests | undefined
    const digestOf = ({ form, data }: Whole): string | null => {
      if (form === 'payload') return (digests ??= new PayloadDigests(now)).of(data)
      return form === 'string' ? `=${data}` : form === 'absent' ? '' : null
    }
    return keys.filter((key, at) => {
      const [a, b] = [originals[at]!, copies[at]!]
      if (a.form === 'large' || b.form === 'large') this.large.push(key)
      else if (isAhead && b.form === 'payload' && typeName(b.data.charCodeAt(0)).startsWith('hash'))
        return true
      else if (areSameBytes(a, b)) this.judge(key, now, a.expiry, b.expiry, true)
      else {
        const [x, y] = [digestOf(a), digestOf(b)]
        if (y !== '' && (x === null || y === null)) return true
        this.judge(key, now, expiryOf(a, x), expiryOf(b, y), x === y)
      }
      return false
    })
  }

  protected async inPieces(keys: readonly string[], isLarge: boolean): Promise<void> {
    const { source, target } = this.route
    if (isLarge) {
      const [here, there] = await Promise.all(
        [source, target].map(side => side.askEach(this.db, ['EXISTS'], keys)),
      )
      if (here![0] === '1' && there![0] === '0') return void this.faults.set(keys[0]!, MISSING)
    }
    const start = source.now
    const read = async (side: Side): Promise<ValueDigest[]> => {
      const digests = keys.map(key => new ValueDigest(key, start))
      await runReaders(this.route, side, this.db, digests, isLarge)
      return digests
    }
    const [originals, copies] = await Promise.all([read(source), read(target)])
    const now = source.now + SKEW_MS
    for (const [at, key] of keys.entries()) {
      const [a, b] = [originals[at]!, copies[at]!]
      const failure = a.failure ?? b.failure
      if (failure === TOO_LARGE.error) this.large.push(key)
      else if (failure !== null) this.faults.set(key, `not compared: ${failure}`)
      else {
        const [x, y] = [a.textAt(now), b.textAt(now)]
        this.judge(key, now, expiryOf(a, x), expiryOf(b, y), x === y && a.hasVectorsOf(b))
        if (a.lacking !== null && b.lacking === null) this.losses.set(key, `copied without ${a.lacking}`)
      }
    }
  }

  private judge(key: string, now: number, original: string, copy: string, isSameValue: boolean): void {
    if (isSameValue && original === copy) return
    const { source, target } = this.route
    const errorMs = source.can.tellExpiryTime && target.can.tellExpiryTime ? 0 : PTTL_ERROR_MS
    const isGone = (expiry: string): boolean => expiry !== NEVER && Number(expiry) <= now + errorMs
    if (isGone(original) && isGone(copy)) return
    if (copy === ABSENT) this.faults.set(key, MISSING)
    else if (original === ABSENT) this.faults.set(key, ONLY_ON_TARGET)
    else if (!isSameValue) this.faults.set(key, 'with another value')
    else if (Math.abs(Number(original) - Number(copy)) > errorMs)
      this.faults.set(key, 'with another expiry time')
  }
}

/** A hash whose fields have all expired is absent too. */
function expiryOf({ expiry }: Whole | ValueDigest, digest: string | null): string {
  return digest === '' ? ABSENT : expiry
}

function areSameBytes(a: Whole, b: Whole): boolean {
  if (a.form !== b.form) return false
  if (a.form === 'string') return a.data === b.data
  return a.form === 'payload' && a.data.slice(0, -FOOTER) === b.data.slice(0, -FOOTER)
}
