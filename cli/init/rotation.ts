/* Keeps the directories of `holdfast init` up to date in a rotation, so that new hosts can join. */
import { readdirSync, statSync } from 'node:fs'
import { NODE_USER } from '../../shared/acl/node-user.ts'
import { fromUtf8, quoteIfNeeded } from '../../shared/config/split-args.ts'
import { Mistake } from '../core/errors/mistake.ts'
import { nodeUserLine } from './configuration.ts'
import { lastRunIn } from './last-run.ts'
import { Output } from './output.ts'
import { ROTATION_FILE, SECRETS } from './secrets.ts'

function orNone(find: () => string[]): string[] {
  try {
    return find()
  } catch {
    return []
  }
}

/**
 * The named ones, or else those here that belong to this user; each with its ID, which is among `ids`.
 * @param hosts tell the deployment from one whose directory began as a copy, and so has the same ID
 */
export function outputsOf(
  ids: readonly string[],
  hosts: readonly string[],
  named: readonly string[] | undefined,
): Map<string, string> {
  const idIn = (path: string): string => lastRunIn(new Output(path, false)).deploymentId ?? ''
  const isOurs = (path: string): boolean =>
    statSync(`${path}/${SECRETS}`).uid === process.getuid?.() &&
    ids.includes(idIn(path)) &&
    lastRunIn(new Output(path, false)).hosts.some(host => hosts.includes(host))
  const paths =
    named ?? ['.', ...orNone(() => readdirSync('.'))].flatMap(path => orNone(() => [path].filter(isOurs)))
  const other = paths.find(path => !ids.includes(idIn(path)))
  if (other !== undefined) throw new Mistake(`${other} is not what init has written for this deployment.`)
  return new Map(paths.map(path => [path, idIn(path)]))
}

/** @param old the sentinels' other valid passwords, as rules; a server learns them from its primary */
export function replaceSecrets(
  path: string,
  password: string,
  ofSentinels: string,
  ofNodes: string,
  old: readonly string[],
): void {
  const output = new Output(path, true)
  const word = (secret: string): string => quoteIfNeeded(fromUtf8(secret))
  output.put(`${SECRETS}/password`, `${fromUtf8(password)}\n`)
  output.put(`${SECRETS}/node-secret`, `${fromUtf8(ofNodes)}\n`)
  const line =
    old.length === 0 ? '' : `user default on ${old.join(' ')} ${word(`>${ofSentinels}`)} ~* &* +@all\n`
  output.put(ROTATION_FILE, line)
  for (const file of lastRunIn(output).files ?? []) {
    const isSentinel = file.endsWith('sentinel.conf')
    const own = isSentinel ? ofSentinels : password
    const text = output
      .read(file)
      ?.replace(/(?<=^(requirepass|sentinel sentinel-pass) ).*/gm, () => word(own))
      .replace(/(?<=^(masterauth|sentinel auth-pass [^ \n]+) ).*/gm, () => word(ofNodes))
      .replace(new RegExp(`^user ${NODE_USER} .*`, 'm'), () => nodeUserLine(fromUtf8(ofNodes)))
    if (text !== undefined)
      output.put(file, isSentinel ? text.replace(/^user default .*\n/m, '') + line : text)
  }
  output.write()
}
