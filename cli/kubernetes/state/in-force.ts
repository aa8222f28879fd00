/**
 * Presents the state to the rest of a pod's code in variables, and in the files that they name, as the
 * example for Compose presents its values. The files are in the pod's shared memory, so they outlast a
 * restart of the container, and a command that is run in the pod finds them.
 */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { NODE_USER } from '../../../shared/acl/node-user.ts'
import { required, TLS_FILES } from '../pod.ts'
import { usesNodeUser } from './directives.ts'
import { certificateOf, readState, STATE_KEY, type State } from './state.ts'

export function runPath(env: NodeJS.ProcessEnv, name: string): string {
  return join(required(env, 'HOLDFAST_RUN'), name)
}

/** Null if there is no such file. It throws like `readState`. */
export function stateAt(path: string): State | null {
  return existsSync(path) ? readState(readFileSync(path, 'utf8'), `The file ${path}`) : null
}

/** A file that has the text already is left alone, because a server reads changed certificates anew. */
export function putFile(path: string, text: string | Uint8Array): void {
  if (existsSync(path) && readFileSync(path).equals(Buffer.from(text))) return
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
  writeFileSync(`${path}.new`, text, { mode: 0o600 })
  renameSync(`${path}.new`, path)
}

export function putInForce(env: NodeJS.ProcessEnv, state: State): void {
  const files = {
    password: state.password,
    'node-seed': state.nodeSeed ?? '',
    'control-token': state.controlToken,
    'cluster-secret': state.busSecret,
    passwords: JSON.stringify(state.rotation?.passwords ?? []),
  }
  for (const [name, text] of Object.entries(files)) putFile(runPath(env, name), text)
  for (const [part, text] of Object.entries(certificateOf(state) ?? {}))
    putFile(runPath(env, `tls/${TLS_FILES[part as keyof typeof TLS_FILES]}`), text)
  putFile(runPath(env, STATE_KEY), JSON.stringify(state))
  setVariables(env, state)
}

/** For a command that is run in a pod. Elsewhere, and before the pod has the state, it returns null. */
export function inForce(env: NodeJS.ProcessEnv): State | null {
  const state = env.HOLDFAST_RUN ? stateAt(runPath(env, STATE_KEY)) : null
  if (state !== null) setVariables(env, state)
  return state
}

function setVariables(env: NodeJS.ProcessEnv, state: State): void {
  const path = (name: string, isThere: unknown): string => (isThere ? runPath(env, name) : '')
  Object.assign(env, {
    HOLDFAST_PASSWORD_FILE: path('password', state.password),
    HOLDFAST_NODE_SEED_FILE: path('node-seed', state.nodeSeed && usesNodeUser(state)),
    HOLDFAST_ENCRYPT_LINKS: state.encryptsLinks ? 'yes' : '',
    HOLDFAST_PASSWORDS_FILE: path('passwords', true),
    HOLDFAST_CONTROL_TOKEN_FILE: path('control-token', state.controlToken),
    HOLDFAST_CLUSTER_SECRET_FILE: path('cluster-secret', state.busSecret),
    HOLDFAST_TLS_FOLDER: path('tls', state.hasTls),
    HOLDFAST_SERVER_USER: usesNodeUser(state) ? NODE_USER : '',
    HOLDFAST_QUORUM_WRITES: state.modes.quorumWrites === 'no' ? '' : state.modes.quorumWrites,
    HOLDFAST_RENDERED: state.isRendered ? 'yes' : '',
    HOLDFAST_SHARED_CONFIG: state.sharing,
    ...(state.grown && { HOLDFAST_CLUSTER_SERVICE: env.HOLDFAST_CLUSTER_SERVICE || state.grown.service }),
    HOLDFAST_PROXY_SERVICE: state.proxyService ? `${state.proxyService.host}:${state.proxyService.port}` : '',
  })
}
