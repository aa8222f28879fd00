/**
 * A pod's copy of the state. It comes from the API; while that fails, from the pod's last copy or from the
 * mounted Secret, whichever is newer. So a pod starts without the manager, and without the API. A state
 * that cannot be read is passed over like a failure of the API, and nothing is written in its place.
 */
import { required } from '../pod.ts'
import type { Secret, Secrets } from '../secrets.ts'
import { runPath, stateAt } from './in-force.ts'
import { type Found, readState, STATE_KEY, type State, VOLUME_KEY } from './state.ts'

/** How long a starting pod waits for the API before it takes a copy. */
const FIRST_ANSWER_MS = 5000

interface FollowerOptions {
  readonly secrets: Pick<Secrets, 'follow' | 'patch'>
  /** Only a server may write: it puts back a state that was wiped, or says what its volume has. */
  readonly volume: (() => Found | null) | null
  readonly hear: (state: State) => void
  readonly log: (text: string) => void
}

/** Goes on for the life of the process, which it does not prolong. */
export function followState(env: NodeJS.ProcessEnv, options: FollowerOptions): void {
  const { secrets, volume, hear, log } = options
  const name = required(env, 'HOLDFAST_STATE')
  let last: State | null = null
  const take = (state: State | null): void => {
    if (state === null || JSON.stringify(state) === JSON.stringify(last)) return
    last = state
    hear(state)
  }
  const faults = new Set<string>()
  const readable = (read: () => State | null): State | null => {
    try {
      return read()
    } catch (error) {
      const { message } = error as Error
      if (!faults.has(message)) log(message)
      faults.add(message)
      return null
    }
  }
  const takeCopy = (): void => {
    const copies = [runPath(env, STATE_KEY), required(env, 'HOLDFAST_STATE_FILE')].flatMap(
      path => readable(() => stateAt(path)) ?? [],
    )
    take(copies.sort((a, b) => b.writtenAt - a.writtenAt)[0] ?? null)
  }
  const mend = (secret: Secret): Promise<void> =>
    last === null
      ? secrets.patch(secret, { [VOLUME_KEY + env.POD_NAME]: JSON.stringify(volume!()) })
      : secrets.patch(secret, { [STATE_KEY]: JSON.stringify(last) })
  const slow = setTimeout(takeCopy, FIRST_ANSWER_MS).unref()
  const heard = (secret: Secret | null): void => {
    clearTimeout(slow)
    const text = secret?.data[STATE_KEY]
    const state = text ? readable(() => readState(text, `The Secret ${name}`)) : null
    if (state !== null) return take(state)
    takeCopy()
    // After a conflict the watch tells of the other change, and after any other failure it is read again.
    if (!text && secret !== null && volume !== null) mend(secret).catch(() => {})
  }
  secrets.follow(name, heard, ({ message }, isFirst) => {
    if (isFirst) log(`The Secret ${name} cannot be read: ${message}`)
    takeCopy()
  })
}
