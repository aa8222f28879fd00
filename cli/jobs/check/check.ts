/**
 * `holdfast check`: what of a server, a deployment or a file is damaged, or would not come over to Holdfast.
 * The answers come from the server's own tables and readers.
 */
import { statSync } from 'node:fs'
import { plainText, saysNothing, unreadableText } from '../../../shared/config/edited-text.ts'
import { readTarget } from '../../core/connect/target.ts'
import { exitCodes } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { dataFilesAt } from '../../core/files/aof-files.ts'
import { ClusterBackup, isList } from '../../core/files/cluster-backup.ts'
import { openInput } from '../../core/files/input-file.ts'
import type { TargetFlags } from '../../core/flags/flags.ts'
import { count, print, printJson } from '../../core/output/output.ts'
import { checkConfigFile, checkUserFile } from './configuration.ts'
import { beginsWithRdb, checkDataFile, checkManifest } from './data-files.ts'
import { Findings } from './findings.ts'
import { checkLive } from './live.ts'
import { type RepairFlags, repair, repairWords } from './repair.ts'
import { checkForShards, type WatchFlags } from './shards/watch.ts'

interface CheckFlags extends TargetFlags, WatchFlags, RepairFlags {
  readonly shards?: boolean
  readonly keys: boolean
  readonly json?: boolean
}

/** No configuration is longer. */
const TEXT_MAX = 64 * 1024 * 1024
/** The beginning of an append only file, also after an editor has saved it. */
const COMMANDS = /^(\xef\xbb\xbf)?(#[A-Z][^ \n]*:[^\n]*\n)*\*\d+\r?\n\$/

export async function check(source: string | undefined, flags: CheckFlags): Promise<number | undefined> {
  const words = repairWords(flags)
  if (words.length > 0) {
    if (source === undefined) throw new Mistake(`${words[0]} needs an append only file, or its directory.`)
    return repair(source, words)
  }
  const findings = new Findings()
  if (!flags.shards && (flags.for !== undefined || flags.crossShardWrites))
    throw new Mistake('--for and --cross-shard-writes need --shards.')
  if (flags.shards) {
    if (source !== undefined && isPath(source))
      throw new Mistake(`--shards watches a running deployment, and ${source} is a file.`)
    await checkForShards(readTarget(source, flags, 'server'), flags, findings)
  } else if (source !== undefined && isPath(source)) {
    for (const path of dataFilesAt(source)) await checkFile(path, findings)
  } else await checkLive(readTarget(source, flags, 'server'), flags.keys, findings)
  const { checked, all } = findings
  const [blockers, unchecked] = ['blocker', 'unchecked'].map(
    s => all.filter(({ severity }) => severity === s).length,
  )
  const ok = blockers === 0 && unchecked === 0
  if (flags.json) printJson({ ok, checked, findings: all })
  else {
    const lines = all.map(({ severity, message, places }) => `${severity}: ${message} [${places.join(', ')}]`)
    const fate = flags.shards ? 'would be refused with shards' : 'would not come over'
    const verdict = blockers ? `${count(blockers, 'thing')} ${fate}.` : 'Not everything could be checked.'
    print(...checked, ...lines, ok ? `Nothing was found that ${fate}.` : verdict)
  }
  return ok ? exitCodes.ok : exitCodes.problems
}

/** A missing file is told from a host by its looks. */
function isPath(source: string): boolean {
  if (source === '-') return true
  if (source.includes('://') || source.includes('@')) return false
  try {
    return !statSync(source).isSocket()
  } catch {
    return /\/|\.(rdb|aof|manifest|conf|acl|gz)$/.test(source)
  }
}

async function checkFile(path: string, findings: Findings): Promise<void> {
  if (path.endsWith('.manifest')) return checkManifest(path, findings)
  using file = await openInput(path)
  if (isList(file)) {
    using backup = new ClusterBackup(file)
    return await checkDataFile(backup, findings)
  }
  const start = file.read(0).latin1Slice()
  if (beginsWithRdb(file) || COMMANDS.test(start) || path.endsWith('.aof')) {
    return await checkDataFile(file, findings)
  }
  const isBinary = start.includes('\0') && unreadableText(start.split('\n', 1)[0]!) === null
  if (path.endsWith('.rdb') || file.isCopy || file.size > TEXT_MAX || isBinary) {
    if (file.isCopy) throw new Mistake(`${file.path} is not an RDB file or an append only file.`)
    throw new Mistake(`${path} is not an RDB file, an append only file or a configuration.`)
  }
  const lines = plainText(start)
    .split('\n')
    .filter(line => !saysNothing(line))
  const hasOnlyUsers = lines.length > 0 && lines.every(line => /^[ \t]*user[ \t]/.test(line))
  const isAcl = path.endsWith('.acl') || (hasOnlyUsers && !path.endsWith('.conf'))
  if (isAcl) checkUserFile(path, 'server', findings)
  else checkConfigFile(path, findings)
}
