/** The mounted configuration, with the state's lines in place of those that the chart could only guess. */
import { join } from 'node:path'
import { NODE_USER } from '../../../shared/acl/node-user.ts'
import { TLS_FILES } from '../pod.ts'
import { backupBufferOf, dataFits, type Memory, maxmemoryInForce, withinLimit } from './memory.ts'
import { certificateOf, type Fixed, type State } from './state.ts'

/** The chart writes this above the lines of `server.config` or `sentinel.config`, which overrule others. */
const USERS_LINES = '# Further directives\n'

/** What a pod's own manifest says: the variable HOLDFAST_VALUES. */
export interface OwnValues {
  readonly fixed: Fixed
  /** Whether the probes use HTTPS. */
  readonly hasControlTls: boolean
  /** The directives for which the values say nothing. */
  readonly open?: readonly string[]
  /** Only of a server. */
  readonly memory?: Memory
}

/** A directive without a value is left out. */
export type Directives = Readonly<Record<string, string | number | undefined>>

const yesOrNo = (is: boolean): string => (is ? 'yes' : 'no')

/** Those that a switch of TLS changes. A server takes them while it runs. */
export function transportOf(state: State, own: OwnValues, port: number, tlsFolder: string): Directives {
  const { hasTls } = state
  const certificate = certificateOf(state)
  const file = (name: string): string | undefined => (certificate ? join(tlsFolder, name) : undefined)
  const endpoint = 'cluster-preferred-endpoint-type'
  return {
    port: hasTls ? 0 : port,
    'tls-port': hasTls ? port : 0,
    'tls-replication': yesOrNo(hasTls),
    'tls-cluster': yesOrNo(hasTls),
    'tls-ca-cert-file': file(TLS_FILES.ca),
    'tls-cert-file': file(TLS_FILES.cert),
    'tls-key-file': file(TLS_FILES.key),
    // Certificates are for names, and addresses do not wait for the caches of the cluster's DNS.
    ...(own.open?.includes(endpoint) && { [endpoint]: hasTls ? 'hostname' : 'ip' }),
  }
}

/** Every pod accepts encrypted links, so the pods can begin and end them in any order. */
export function linksOf({ encryptsLinks }: State): Directives {
  return { 'encrypt-links': encryptsLinks ? 'yes' : 'accept' }
}

export function usesNodeUser({ sharing, password }: State): boolean {
  return sharing === 'yes' && password !== ''
}

/** @param limit the memory that the pod really has, in bytes */
export function serverDirectives(state: State, { open = [], memory }: OwnValues, limit = 0): Directives {
  const { modes, sharing, password, rotation } = state
  const shares = sharing === 'no' ? undefined : 'yes'
  // A pod that waited would use no memory, and so would never get more from the autoscaler.
  const maxmemory = maxmemoryInForce(withinLimit(memory!, limit), state) ?? maxmemoryInForce(memory!, state)!
  const isOn = modes.quorumWrites !== 'no'
  return {
    'shared-config': shares,
    'shared-config-same-files': shares,
    masteruser: usesNodeUser(state) ? NODE_USER : undefined,
    // render.ts adds the passwords. Without the line, the user would take only the one that this pod uses.
    [`user ${NODE_USER}`]:
      shares && password !== '' && (sharing === 'prepare' || rotation) ? 'on ~* &* +@all' : undefined,
    ...(open.includes('quorum-writes') && { 'quorum-writes': isOn ? modes.quorumWrites : undefined }),
    ...((memory!.isComputed || !dataFits(memory!, state)) && { maxmemory }),
    ...(memory!.isComputed && memory!.hasBackups && { 'backup-buffer-size': backupBufferOf(maxmemory) }),
    ...(open.includes('cluster-require-full-coverage') && {
      'cluster-require-full-coverage': modes.proxy ? 'no' : undefined,
    }),
  }
}

export function sentinelDirectives(state: State, primaryName: string): Directives {
  return {
    [`sentinel auth-user ${primaryName}`]: usesNodeUser(state) ? NODE_USER : undefined,
    // The keys of links follow from the nodes' secret, so during a rotation a sentinel must know both.
    ...(usesNodeUser(state) && state.nodeSeed && { [`user ${NODE_USER}`]: 'on ~* &* +@all' }),
  }
}

export function pairsOf(directives: Directives): [name: string, value: string][] {
  return Object.entries(directives).flatMap(([name, value]) =>
    value === undefined ? [] : [[name, `${value}`]],
  )
}

export function withDirectives(mounted: string, directives: Directives): string {
  const at = mounted.includes(USERS_LINES) ? mounted.indexOf(USERS_LINES) : mounted.length
  const isReplaced = (line: string): boolean =>
    Object.keys(directives).some(name => line.startsWith(`${name} `))
  const kept = mounted.slice(0, at).split('\n')
  const lines = [
    ...kept.filter(line => !isReplaced(line)),
    ...pairsOf(directives).map(pair => pair.join(' ')),
  ]
  return `${lines.join('\n')}\n${mounted.slice(at)}`
}
