/* A wish, a state and pods that agree with each other, as those of a new release with the defaults do. */
import type { Wanted } from '../../../cli/kubernetes/manager/sources.ts'
import type { Wish } from '../../../cli/kubernetes/manager/wish.ts'
import type { ReleasePod } from '../../../cli/kubernetes/manager/workloads.ts'
import type { Memory } from '../../../cli/kubernetes/state/memory.ts'
import type { State } from '../../../cli/kubernetes/state/state.ts'

export const MIB = 2 ** 20

export function memoryOf(limitMib: number, more: Partial<Memory> = {}): Memory {
  const maxmemory = (limitMib - 128) * 0.75 * MIB
  return { limit: limitMib * MIB, maxmemory, isComputed: true, hasBackups: false, isCluster: false, ...more }
}

export const WISH: Wish = {
  selector: '',
  revision: 0,
  checksum: '',
  fixed: { 'auth.enabled': true, 'server.port': 6379 },
  given: {},
  forNew: { quorumWrites: 'receipt', sharedConfig: 'yes' },
  againstQuorum: '',
  memory: memoryOf(1024),
  bringsData: false,
  servers: { r: 3 },
  auth: { secret: 'r-auth', isOwn: true, passwordKey: 'password', tokenKey: 'token', oldPasswordSeconds: 0 },
  tls: {
    secret: 'r-tls',
    isOwn: true,
    isOn: false,
    names: ['r-proxy.shop.svc'],
    addresses: ['127.0.0.1'],
    extras: [],
  },
  bus: null,
  inputs: [],
  binding: 'r-binding',
  direct: { host: 'r-primary.shop.svc', port: 6379 },
  proxy: { host: 'r-proxy.shop.svc', port: 6379 },
  evicted: ['server', 'sentinel', 'proxy'],
  spreads: { node: ['server', 'sentinel', 'proxy'], zone: ['server', 'sentinel', 'proxy'] },
}

export const WITH_TLS: Wish = { ...WISH, tls: { ...WISH.tls, isOn: true } }

const LOGINS = { password: 'first', controlToken: 'token', busSecret: '', inputs: 'digest' }

export const WANTED: Wanted = { ...LOGINS, problems: [] }

export const STATE: State = {
  ...LOGINS,
  format: 1,
  writtenAt: 0,
  stage: 'serving',
  fixed: WISH.fixed,
  modes: { quorumWrites: 'receipt', sharedConfig: 'yes', proxy: true },
  revisions: {},
  sharing: 'yes',
  usesProxy: true,
  proxyService: WISH.proxy,
  maxmemory: 672 * MIB,
  needs: { maxmemory: 0, limit: 0 },
  rotation: null,
  hasTls: false,
  certificate: null,
  isScaledUp: false,
  outdated: [],
  places: { node: [], zone: [] },
}

/** Its UID is its name. */
export function podOf(name: string, more: Partial<ReleasePod> = {}): ReleasePod {
  const component = /sentinel|proxy/.exec(name)?.[0] ?? 'server'
  const group = name.replace(/-\d+$/, '')
  return { name, uid: name, component, group, node: '', zone: '', isReady: true, isManaged: true, ...more }
}
