/** Checks running servers and sentinels, with commands that only read. */
import { CAPACITY_MAX, capacityFor } from '../../../server/memory/granule.ts'
import { verifyDumpPayload } from '../../../server/rdb/dump-payload.ts'
import { typeNames } from '../../../server/rdb/types/all.ts'
import { lowerCase, upperCase } from '../../../shared/bytes/ascii.ts'
import { BUILT_IN_MODULES } from '../../../shared/config/built-in-modules.ts'
import { isBuiltIn, refuseModule } from '../../../shared/config/modules.ts'
import { type Fields, parsePairs, parseRows } from '../../../shared/health/fields.ts'
import { callsIn, type Info, readInfo } from '../../core/connect/info.ts'
import type { Kind } from '../../core/connect/log-in.ts'
import { Declined } from '../../core/connect/questioner.ts'
import { Session } from '../../core/connect/session.ts'
import type { Target } from '../../core/connect/target.ts'
import type { Value } from '../../core/connect/values.ts'
import { Connections } from '../../core/deployment/connections.ts'
import { locate } from '../../core/deployment/locate.ts'
import { surveySites } from '../../core/deployment/survey.ts'
import { attempt, sentence } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { KeysByType } from '../../core/files/keys-by-type.ts'
import { keyText } from '../../core/files/rdb-file.ts'
import { whyNoReplication } from '../../core/files/snapshot.ts'
import type { Address } from '../../core/io/address.ts'
import { count, size } from '../../core/output/output.ts'
import { checkSettings, checkUsers, commandsOf } from './configuration.ts'
import type { Findings } from './findings.ts'
import { checkIndex, definitionIn } from './indexes.ts'

const SCAN_COUNT = '1000'

/** Of a deployment every process is checked, but only the primary's keys. */
export async function checkLive(target: Target, scans: boolean, findings: Findings): Promise<void> {
  const check = (address: Address, kind: Kind, withKeys: boolean) =>
    Session.with(address, kind, target, session => checkProcess(session, withKeys, findings))
  if (!target.sentinels && target.addresses.length <= 1) {
    const { address, through } = await locate(target, true)
    const isServer = async (session: Session) => !(await session.info('server')).isSentinel
    if (through === null && (await Session.with(address, 'either', target, isServer))) {
      return check(address, 'either', scans)
    }
  }
  for (const { servers, sentinels } of await Connections.with(target, surveySites)) {
    for (const { address, where, answer, kind } of [...servers, ...sentinels]) {
      const withKeys = scans && where === servers[0]?.where
      const result = answer instanceof Mistake ? answer : await attempt(check(address, kind, withKeys))
      if (result instanceof Mistake) findings.add('unchecked', 'access', where, result.message)
    }
  }
}

async function checkProcess(session: Session, withKeys: boolean, findings: Findings): Promise<void> {
  const { where } = session
  const info = await session.info()
  const program = info.isSentinel ? 'sentinel' : 'server'
  const major = Number.parseInt(info.redisVersion ?? '', 10)
  /** The reply; null if it is refused, which is a finding unless the command came after `since`. */
  const read = async <T>(what: string, since: number, words: string[], binary = false): Promise<T | null> => {
    if (major < since) return null
    const reply = await session.request<T>(words, binary)
    if (!(reply instanceof Declined)) return reply
    const why = sentence(reply.text.split(', with args')[0]!)
    findings.add('unchecked', 'access', where, `Could not check ${what}: ${why}`)
    return null
  }
  const users = (await read<Buffer[]>('the users', program === 'server' ? 6 : 7, ['ACL', 'LIST'], true)) ?? []
  checkUsers(
    users.map(line => [line.latin1Slice(), where]),
    program,
    findings,
  )
  const keys = program === 'sentinel' ? 'a sentinel' : count(info.keys, 'key')
  findings.checked.push(
    `${where}: ${info.product}, ${keys}${withKeys || program === 'sentinel' ? '' : ' (not scanned)'}`,
  )
  if (program === 'sentinel') return
  checkCalls(
    readInfo((await read<string>('the commands', 0, ['INFO', 'commandstats'])) ?? ''),
    where,
    findings,
  )
  // This payload ends with the version of RDB that the server writes.
  const payload = await read<Buffer>('the version of RDB', 7, ['FUNCTION', 'DUMP'], true)
  if (payload !== null && !verifyDumpPayload(payload, 0, payload.length, false)) {
    findings.add(
      'blocker',
      'version',
      where,
      `Holdfast cannot read the version of RDB of ${info.product}; 'rdb-version-check relaxed' tries it.`,
    )
  }
  for (const library of parseRows(await read('the functions', 7, ['FUNCTION', 'LIST']))) {
    if (lowerCase(library.engine ?? '') === 'lua') continue
    findings.add('blocker', 'module', where, `The library ${library.library_name} is not written in Lua.`)
  }
  const bytes = info.memory.dataset
  if (bytes > CAPACITY_MAX) {
    const sizes = `${size(bytes)}, and Holdfast holds ${size(CAPACITY_MAX)} at most`
    findings.add('blocker', 'data', where, `The data takes ${sizes}.`)
  } else if (bytes > capacityFor(info.memory.max || 0)) {
    findings.add('blocker', 'data', where, `The data takes ${size(bytes)}: set a maxmemory above that.`)
  }
  if (info.isCluster)
    findings.add('note', 'data', where, 'It is one node of a cluster: check each of the others too.')
  const modules = parseRows(await read('the modules', 4, ['MODULE', 'LIST']))
  checkModules(modules, where, findings)
  const hasSearch = modules.some(({ name }) => name === 'search')
  for (const name of (hasSearch && (await read<string[]>('the indexes', 0, ['FT._LIST']))) || []) {
    const described = await read<Value>(`the index ${name}`, 0, ['FT.INFO', name])
    if (described !== null) checkIndex(name, definitionIn(described), where, findings)
  }
  const words = (await read<Buffer[]>('the directives', 0, ['CONFIG', 'GET', '*'], true)) ?? []
  checkSettings(parsePairs(words.map(word => word.latin1Slice())), where, findings)
  const scanned = withKeys ? await attempt(scanTypes(session, info, findings)) : null
  if (scanned instanceof Mistake) findings.add('unchecked', 'access', where, scanned.message)
  const refusal = await whyNoReplication(session, major)
  if (refusal !== null && !/^(NOMASTERLINK|LOADING)/.test(refusal)) {
    const message = `It refuses replication (${refusal}); "holdfast import" copies the data without it.`
    findings.add('note', 'access', where, message)
  }
}

/** Counts reach back to the server's start, or to CONFIG RESETSTAT. */
function checkCalls(stats: Info, where: string, findings: Findings): void {
  const commands = commandsOf('server')
  for (const [name, calls] of callsIn(stats)) {
    if (commands.get(lowerCase(name)) !== undefined) continue
    const called = `${upperCase(name.replace('|', ' '))}, called ${count(calls, 'time')}`
    findings.add('blocker', 'command', where, `Holdfast lacks ${called}.`)
  }
}

/** One that is built in or bundled is only noted: what is used of it shows in keys and commands. */
function checkModules(modules: Fields[], where: string, findings: Findings): void {
  for (const { name, path } of modules) {
    // Valkey lists its Lua engine.
    if (name === 'lua') continue
    if (isBuiltIn(path ?? '') || BUILT_IN_MODULES.some(module => module.name === name)) continue
    const severity = path === '' || (path !== undefined && refuseModule(path) === null) ? 'note' : 'blocker'
    findings.add(
      severity,
      'module',
      where,
      `The module ${name} is loaded; Holdfast lacks its commands and types.`,
    )
  }
}

/** TYPE does not count as a use of the key. */
async function scanTypes(session: Session, info: Info, findings: Findings): Promise<void> {
  const unsupported = new KeysByType()
  const known = new Set([...typeNames, 'none'])
  const must = <T>(reply: T | Declined): T => {
    if (reply instanceof Declined) throw new Mistake(sentence(`Could not check all keys: ${reply.text}`))
    return reply
  }
  try {
    for (const { db } of info.databases) {
      if (db !== 0 && info.isCluster) await session.request(['CLIENT', 'CAPA', 'databases'])
      if (db !== 0) must(await session.request(['SELECT', String(db)]))
      let cursor = '0'
      do {
        const [next, keys] = must(
          await session.request<[Buffer, Buffer[]]>(['SCAN', cursor, 'COUNT', SCAN_COUNT], true),
        )
        const types = await Promise.all(
          session.together(() => keys.map(key => session.request<string>(['TYPE', key]))),
        )
        for (const [at, name] of types.map(reply => must(reply)).entries()) {
          if (!known.has(name)) unsupported.add(name, keyText(keys[at]!), Number(db))
        }
        cursor = String(next)
      } while (cursor !== '0')
    }
  } finally {
    findings.addUnsupported(session.where, unsupported)
  }
}
