/**
 * Rewrites the file in which a sentinel keeps its state. The user's own lines and comments stay where they
 * are; each `sentinel` line replaces the old line about the same subject and master, each `user` line that of
 * the same user, and new lines go to the end. Of the general directives only `loglevel` can change at run
 * time.
 *
 * Departs from Redis, which also writes all general directives that differ from their defaults.
 */

import { lowerCase, trimEnd } from '../../shared/bytes/ascii.ts'
import { plainText } from '../../shared/config/edited-text.ts'
import { RewriteText } from '../../shared/config/rewrite.ts'
import { splitArgs } from '../../shared/config/split-args.ts'
import { canonicalName } from '../core/admin/names-of-settings.ts'

/** Directives about the sentinel itself; in all others the subject includes the name of a master. */
const GLOBAL = new Set([
  'myid',
  'current-epoch',
  'announce-ip',
  'announce-port',
  'sentinel-user',
  'sentinel-pass',
  'resolve-hostnames',
  'announce-hostnames',
  'deny-scripts-reconfig',
])

/**
 * @param old the file's text (latin1), '' when there is none
 * @param lines the state, as core/admin/config-lines.ts makes it, and the users
 * @param loglevel when it was changed since the start, else null
 */
export function rewriteState(old: string, lines: readonly string[], loglevel: string | null): string {
  const topics = new Set<string>()
  const file = new RewriteText(trimEnd(plainText(old)), argv => {
    const topic = topicOf(argv)
    topics.add(topic)
    return topic
  })
  for (const line of lines) file.put(topicOf(splitArgs(line)!), line, true)
  if (loglevel !== null) file.put('loglevel', `loglevel ${loglevel}`, true)
  for (const topic of topics) if (/^(sentinel|user) /.test(topic)) file.settle(topic)
  return file.text()
}

/** Whether it is the one `sentinel` line that counts as a general directive. */
export function isAboutTls([first, second = '']: readonly string[]): boolean {
  return first === 'sentinel' && lowerCase(second) === 'tls-verify-hostnames'
}

/** The subject of a line; argv[0] must be in lower case. */
export function topicOf(argv: readonly string[]): string {
  if (argv[0] === 'user' && argv.length > 1) return `user ${argv[1]}`
  if (argv[0] !== 'sentinel' || argv.length < 2) return argv[0]!
  if (isAboutTls(argv)) return 'tls-verify-hostnames'
  const name = canonicalName(argv[1]!)
  return isOfMaster(argv) ? `sentinel ${name} ${argv[2] ?? ''}` : `sentinel ${name}`
}

/** Whether a line is about one master, named by its third word. */
export function isOfMaster(argv: readonly string[]): boolean {
  return argv[0] === 'sentinel' && argv.length >= 2 && !GLOBAL.has(lowerCase(argv[1]!))
}
