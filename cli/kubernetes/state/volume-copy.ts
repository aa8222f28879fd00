/**
 * What a server's volume knows of its release: a copy of the state, or else the configuration that a pod
 * without a manager has written. From that the manager rebuilds a state that is missing.
 */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fromUtf8, splitArgs, utf8 } from '../../../shared/config/split-args.ts'
import { required } from '../pod.ts'
import { serviceOf } from '../pod-names.ts'
import { writePrivate } from '../volume.ts'
import { type Found, foundIn, type State } from './state.ts'

const COPY = 'release.json'
/** In a configuration that was made from the state. After a rollback it lacks this, and the copy is stale. */
export const FROM_STATE = `# The modes and logins are those of ${COPY}.`

export function keepCopy(env: NodeJS.ProcessEnv, state: State): void {
  writePrivate(join(required(env, 'HOLDFAST_DATA'), COPY), [fromUtf8(JSON.stringify(state))], 0o600)
}

/** Null for a volume that has never served, or is that of another release. */
export function foundOnVolume(env: NodeJS.ProcessEnv): Found | null {
  const read = (name: string): string => {
    const path = join(required(env, 'HOLDFAST_DATA'), name)
    return existsSync(path) ? readFileSync(path, 'latin1') : ''
  }
  const config = read('holdfast.conf')
  const lines = config.split('\n').map(line => splitArgs(line))
  const directive = (name: string): string => utf8(lines.findLast(words => words?.[0] === name)?.[1] ?? '')
  if (serviceOf(directive('replica-announce-ip')) !== env.HOLDFAST_DOMAIN) return null
  try {
    const copy: State | null = config.includes(FROM_STATE) ? JSON.parse(utf8(read(COPY))) : null
    if (copy !== null) return copy.stage === 'new' ? null : copy
  } catch {
    // The configuration has most of what a damaged copy had.
  }
  return foundIn(directive)
}
