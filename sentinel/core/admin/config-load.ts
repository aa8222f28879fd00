/*
 * Converts the `sentinel ...` directives of a configuration file to the state. They may be in any order, so
 * they are processed in three passes: global ones, the monitors, then the rest. Error texts are Redis's.
 */
import { lowerCase } from '../../../shared/bytes/ascii.ts'
import { DEPLOYMENT_ID, readRecord } from '../../../shared/replication/deployment.ts'
import { readSiteRecord, SITE_ROLES } from '../../../shared/replication/sites.ts'
import { addMaster, addressKey, createInstance } from '../state.ts'
import type { Master, SentinelState } from '../types.ts'
import { canonicalName } from './names-of-settings.ts'

/** One `sentinel` line: its words after `sentinel`, unquoted, with its position and original text. */
export interface Directive {
  readonly args: readonly string[]
  readonly line: number
  readonly text: string
}

export interface DirectiveError {
  readonly line: number
  readonly text: string
  readonly reason: string
}

/** Returns null, or an error text. */
type Load = (state: SentinelState, args: readonly string[], now: number) => string | null
/** Like Load, for a directive whose first argument names a master. */
type LoadMaster = (
  state: SentinelState,
  master: Master,
  values: readonly string[],
  now: number,
) => string | null

const UNRECOGNIZED = 'Unrecognized sentinel configuration statement.'
const NOT_POSITIVE = 'negative or zero time parameter.'
const BEFORE_MONITOR = new Set([
  'announce-ip',
  'announce-port',
  'deny-scripts-reconfig',
  'sentinel-user',
  'sentinel-pass',
  'current-epoch',
  'myid',
  'resolve-hostnames',
  'announce-hostnames',
])

/** Applies all directives; returns the first error, in the order of the passes, or null. */
export function loadDirectives(
  state: SentinelState,
  directives: readonly Directive[],
  now: number,
): DirectiveError | null {
  const passes = [directives.filter(d => passOf(d) === 0), directives.filter(d => passOf(d) === 1)]
  passes.push(directives.filter(d => passOf(d) === 2))
  for (const directive of passes.flat()) {
    const reason = loadOne(state, directive.args, now)
    if (reason !== null) return { line: directive.line, text: directive.text, reason }
  }
  // An edit of the ID, or its removal, ends the membership.
  for (const master of state.masters.values())
    if (master.record?.id !== master.deploymentId) master.record = master.site = null
  return null
}

function passOf(directive: Directive): 0 | 1 | 2 {
  const name = lowerCase(directive.args[0] ?? '')
  return BEFORE_MONITOR.has(name) ? 0 : name === 'monitor' ? 1 : 2
}

function loadOne(state: SentinelState, args: readonly string[], now: number): string | null {
  if (args.length === 0) return null
  const name = canonicalName(args[0]!)
  const values = args.slice(1)
  if (Object.hasOwn(GLOBALS, name)) {
    const [count, load] = GLOBALS[name]!
    return values.length === count ? load(state, values, now) : UNRECOGNIZED
  }
  if (!Object.hasOwn(PER_MASTER, name)) return UNRECOGNIZED
  const [counts, load] = PER_MASTER[name]!
  if (!counts.includes(values.length)) return UNRECOGNIZED
  const master = state.masters.get(values[0]!)
  if (master === undefined) return 'No such master with specified name.'
  return load(state, master, values.slice(1), now)
}

/** The number at the beginning of a text, like C's atoi. */
function atoi(text: string): number {
  const found = /^[ \t-\r]*[-+]?\d{1,15}/.exec(text)
  return found === null ? 0 : Number(found[0])
}

function flag(
  field: 'denyScriptsReconfig' | 'resolveHostnames' | 'announceHostnames',
  complaint: string,
): Load {
  return (state, [value]) => {
    const word = lowerCase(value!)
    if (word !== 'yes' && word !== 'no') return complaint
    state[field] = word === 'yes'
    return null
  }
}

function text(field: 'announceIp' | 'sentinelUser' | 'sentinelPass'): Load {
  return (state, [value]) => {
    state[field] = value!
    return null
  }
}

const GLOBALS: Readonly<Record<string, readonly [number, Load]>> = {
  monitor: [4, loadMonitor],
  myid: [1, loadMyid],
  'current-epoch': [
    1,
    (state, [value]) => {
      state.currentEpoch = Math.max(state.currentEpoch, atoi(value!))
      return null
    },
  ],
  'announce-ip': [1, text('announceIp')],
  'announce-port': [
    1,
    (state, [value]) => {
      state.announcePort = atoi(value!)
      return null
    },
  ],
  'sentinel-user': [1, text('sentinelUser')],
  'sentinel-pass': [1, text('sentinelPass')],
  'deny-scripts-reconfig': [
    1,
    flag('denyScriptsReconfig', 'Please specify yes or no for the deny-scripts-reconfig options.'),
  ],
  'resolve-hostnames': [
    1,
    flag('resolveHostnames', 'Please specify yes or no for the resolve-hostnames option.'),
  ],
  'announce-hostnames': [
    1,
    flag('announceHostnames', 'Please specify yes or no for the announce-hostnames option.'),
  ],
}

function loadMyid(state: SentinelState, [id]: readonly string[]): string | null {
  if (id!.length !== 40) return 'Malformed Sentinel id in myid option.'
  state.myid = id!
  return null
}

function loadMonitor(state: SentinelState, args: readonly string[], now: number): string | null {
  const [name, host, port, quorum] = args as [string, string, string, string]
  if (atoi(quorum) <= 0) return 'Quorum must be 1 or greater.'
  if (!state.environment.canResolve(host, state.resolveHostnames)) return "Can't resolve instance hostname."
  const added = addMaster(state, name, host, atoi(port), atoi(quorum), now)
  return typeof added === 'string' ? added : null
}

function positiveTime(field: 'downAfter' | 'failoverTimeout'): LoadMaster {
  return (_state, master, [value]) => {
    const ms = atoi(value!)
    if (ms <= 0) return NOT_POSITIVE
    master[field] = ms
    return null
  }
}

function time(field: 'masterRebootDownAfterPeriod' | 'refusedAfter'): LoadMaster {
  return (_state, master, [value]) => {
    const ms = atoi(value!)
    if (ms < 0) return 'negative time parameter.'
    master[field] = ms
    return null
  }
}

function masterFlag(field: 'fastDetection' | 'rebootGuard', option: string): LoadMaster {
  return (_state, master, [value]) => {
    const word = lowerCase(value!)
    if (word !== 'yes' && word !== 'no') return `Please specify yes or no for the ${option} option.`
    master[field] = word === 'yes'
    return null
  }
}

function script(field: 'notificationScript' | 'clientReconfigScript', what: string): LoadMaster {
  return (state, master, [path]) => {
    if (!state.environment.canExecute(path!)) return `${what} script seems non existing or non executable.`
    master[field] = path!
    return null
  }
}

function epoch(field: 'configEpoch' | 'leaderEpoch'): LoadMaster {
  return (state, master, [value]) => {
    master[field] = atoi(value!)
    // Our own epoch can never be lower than one in which we took part.
    state.currentEpoch = Math.max(state.currentEpoch, master[field])
    return null
  }
}

const PER_MASTER: Readonly<Record<string, readonly [readonly number[], LoadMaster]>> = {
  'down-after-milliseconds': [[2], positiveTime('downAfter')],
  'failover-timeout': [[2], positiveTime('failoverTimeout')],
  'parallel-syncs': [
    [2],
    (_state, master, [value]) => {
      master.parallelSyncs = Math.max(1, atoi(value!))
      return null
    },
  ],
  'notification-script': [[2], script('notificationScript', 'Notification')],
  'client-reconfig-script': [[2], script('clientReconfigScript', 'Client reconfiguration')],
  'auth-pass': [
    [2],
    (_state, master, [value]) => {
      master.authPass = value!
      return null
    },
  ],
  'auth-user': [
    [2],
    (_state, master, [value]) => {
      master.authUser = value!
      return null
    },
  ],
  'master-reboot-down-after-period': [[2], time('masterRebootDownAfterPeriod')],
  'refused-after-milliseconds': [[2], time('refusedAfter')],
  'fast-detection': [[2], masterFlag('fastDetection', 'fast-detection')],
  'reboot-guard': [[2], masterFlag('rebootGuard', 'reboot-guard')],
  'deployment-id': [[2], loadDeploymentId],
  'known-deployment': [[2], loadRecord],
  'known-site': [[3], loadSite],
  'config-epoch': [[2], epoch('configEpoch')],
  'leader-epoch': [[2], epoch('leaderEpoch')],
  'rename-command': [[3], loadRename],
  'known-replica': [[3], loadKnownReplica],
  'known-sentinel': [[3, 4], loadKnownSentinel],
}

function loadDeploymentId(
  _state: SentinelState,
  master: Master,
  [id = '']: readonly string[],
): string | null {
  master.deploymentId = id
  return id === '' || DEPLOYMENT_ID.test(id)
    ? null
    : "A deployment-id has up to 64 letters, digits, '.', '_' and '-'."
}

function loadRecord(_state: SentinelState, master: Master, [json]: readonly string[]): string | null {
  master.record = readRecord(json)
  return master.record === null ? 'Malformed record of the deployment.' : null
}

function loadSite(_state: SentinelState, master: Master, [word, json]: readonly string[]): string | null {
  const role = SITE_ROLES.find(each => each === word)
  const record = readSiteRecord(json)
  if (role === undefined || record === null) return 'Malformed record of the sites.'
  master.site = { role, record }
  return null
}

function loadRename(_state: SentinelState, master: Master, [from, to]: readonly string[]): string | null {
  const name = lowerCase(from!)
  if (master.renamedCommands.has(name)) return 'Same command renamed multiple times with rename-command.'
  master.renamedCommands.set(name, to!)
  return null
}

function validPort(value: string): number | null {
  const port = atoi(value)
  return port >= 0 && port <= 65_535 ? port : null
}

function loadKnownReplica(
  _state: SentinelState,
  master: Master,
  values: readonly string[],
  now: number,
): string | null {
  const host = values[0]!
  const port = validPort(values[1]!)
  if (port === null) return 'Invalid port number.'
  const name = addressKey(host, port)
  if (master.replicas.has(name)) return 'Duplicate hostname and port for replica.'
  master.replicas.set(name, createInstance('slave', name, host, port, now))
  return null
}

/** Without a run ID (very old files) the line is ignored: the peer will send a hello. */
function loadKnownSentinel(
  state: SentinelState,
  master: Master,
  values: readonly string[],
  now: number,
): string | null {
  const host = values[0]!
  const port = validPort(values[1]!)
  const runId = values[2]
  if (port === null) return 'Invalid port number.'
  if (runId === undefined || runId === state.myid) return null
  if (master.sentinels.has(runId)) return 'Duplicate runid for sentinel.'
  const peer = createInstance('sentinel', runId, host, port, now)
  peer.runId = runId
  master.sentinels.set(runId, peer)
  return null
}
