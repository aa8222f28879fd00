/** What the proxy knows of the timeouts of some libraries (docs/internals/resends.md). */
import type { ClientState } from './client-state.ts'
import type { Requests } from './requests.ts'

const RUBY_LIBRARY = /^redis-(client|rb)\b/
/**
 * The default timeouts after which these close the connection, and resend; ms. Sidekiq sets the longer one.
 */
const TIMEOUTS: readonly [RegExp, readonly number[]][] = [
  [RUBY_LIBRARY, [1000, 3000]],
  [/^go-redis\b/, [3000, 5000]],
  [/^redis-py\b/, [5000]],
]

/**
 * Older versions of Ruby's redis-client give no name, but write in lower case. So may a user of redis-cli,
 * whose request is the first about data on its connection.
 */
function libraryOf({ library }: ClientState, requests: Requests): string {
  return library === '' && !requests.isFresh && requests.isLowerCase ? 'redis-client' : library
}

export function timeoutsOf(state: ClientState, requests: Requests): readonly number[] {
  const library = libraryOf(state, requests)
  return TIMEOUTS.find(([name]) => name.test(library))?.[1] ?? []
}

/**
 * Once a blocking pop has timed out, redis-client leaves the connection open and never reads it again. It
 * sends the pop once more if we close while it still waits.
 */
export function awaitsRubysPop(state: ClientState, requests: Requests): boolean {
  const { next } = requests
  return (
    next?.kind === 'blocking' && next.name.startsWith('B') && RUBY_LIBRARY.test(libraryOf(state, requests))
  )
}
