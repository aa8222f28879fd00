/**
 * What a server's volume knows of its release: a copy of the state, or else the configuration that the server
 * last ran with. From that the manager rebuilds a state that is missing.
 */
import { existsSync, readFileSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { parseMemory } from '../../../shared/config/numbers.ts'
import { fromUtf8, splitArgs, utf8 } from '../../../shared/config/split-args.ts'
import { required } from '../pod.ts'
import { serviceOf } from '../pod-names.ts'
import { writePrivate } from '../volume.ts'
import { stateAt } from './in-force.ts'
import { type Found, NewerState, type State } from './state.ts'

const COPY = 'release.json'
/** In a configuration that was made from the state. Beside one that lacks this, the copy is stale. */
export const FROM_STATE = `# The modes and logins are those of ${COPY}.`

const onVolume = (env: NodeJS.ProcessEnv, name: string): string => join(required(env, 'HOLDFAST_DATA'), name)

export function keepCopy(env: NodeJS.ProcessEnv, state: State): void {
  writePrivate(onVolume(env, COPY), [fromUtf8(JSON.stringify(state))], 0o600)
}

/**
 * Before a server uses its volume. A damaged copy is set aside, because the configuration has most of it.
 * @throws if a later release has written the copy
 */
export function checkCopy(env: NodeJS.ProcessEnv, log: (text: string) => void): void {
  const path = onVolume(env, COPY)
  try {
    stateAt(path)
  } catch (error) {
    if (error instanceof NewerState) throw error
    log(`${(error as Error).message} It is kept as ${COPY}.damaged`)
    renameSync(path, `${path}.damaged`)
  }
}

/** Null for a volume that has never served, or is that of another release. */
export function foundOnVolume(env: NodeJS.ProcessEnv): Found | null {
  const path = onVolume(env, 'holdfast.conf')
  const config = existsSync(path) ? readFileSync(path, 'latin1') : ''
  const lines = config.split('\n').map(line => splitArgs(line))
  const directive = (name: string): string => utf8(lines.findLast(words => words?.[0] === name)?.[1] ?? '')
  if (serviceOf(directive('replica-announce-ip')) !== env.HOLDFAST_DOMAIN) return null
  const copy = config.includes(FROM_STATE) ? stateAt(onVolume(env, COPY)) : null
  if (copy !== null) return copy.stage === 'new' ? null : copy
  return {
    modes: {
      quorumWrites: directive('quorum-writes') || 'no',
      sharedConfig: directive('shared-config') === 'yes' ? 'yes' : 'no',
    },
    maxmemory: Number(parseMemory(directive('maxmemory'))),
    password: directive('requirepass'),
    controlToken: directive('control-token'),
    busSecret: directive('cluster-secret'),
    hasTls: Number(directive('tls-port')) > 0,
    certificate: null,
  }
}
