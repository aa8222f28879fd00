/* What a later run of `holdfast init` changes in the configuration, whose flags are easily forgotten. */
import { NODE_USER } from '../../shared/acl/node-user.ts'
import { lowerCase } from '../../shared/bytes/ascii.ts'
import { sameArgs } from '../../shared/config/directive.ts'
import { trimLine } from '../../shared/config/parse.ts'
import { splitArgs, utf8 } from '../../shared/config/split-args.ts'
import { Mistake } from '../core/errors/mistake.ts'
import { type Line, topicOf } from '../core/local/access.ts'
import type { Output } from './output.ts'
import type { Plan } from './plan.ts'
import { installedConfigs } from './systemd.ts'

/** Without these, data is less safe, or somebody cannot connect. */
const PROTECTIVE =
  /^(tls-|backup-|journal-web|maxmemory|min-repl|user |rename-|aclfile|include|databases|cluster-enabled)/
const OF_TLS = /^tls-|^control-tls$/

/** For each host, the lines by their topics. */
type Configuration = ReadonlyMap<string, Line[]>[]

/** @param only the files that count, if not all do */
export function configurationIn(
  output: Output,
  { hosts, services }: Plan,
  only?: readonly string[],
): Configuration {
  return hosts.map(host => {
    const planned = services.filter(each => each.host === host).map(({ configFile }) => configFile)
    const lines = [...new Set([...installedConfigs(output.read(`${host}/install.sh`)), ...planned])]
      .filter(name => only?.includes(`${host}/${name}`) ?? true)
      .flatMap(name => output.read(`${host}/${name}`)?.split('\n') ?? [])
      .map(trimLine)
      // Where a proxy first looks for its cluster is no setting.
      .filter(line => /^(?!shards )\w/.test(line))
      .map(line => splitArgs(line.replace(/^[\w-]+/, lowerCase)) ?? [])
    return Map.groupBy(lines, topicOf)
  })
}

/** Those that were added, changed or dropped on a host that had files. */
export function changedTopics(before: Configuration, after: Configuration): string[] {
  const topics = before.flatMap((old, at) =>
    [...old.keys(), ...after[at]!.keys()].filter(
      topic => old.size > 0 && `${old.get(topic)}` !== `${after[at]!.get(topic)}`,
    ),
  )
  return [...new Set(topics)]
}

/**
 * Lines to print. They have no values, which may be secret.
 * @throws Mistake if something protective would be dropped
 */
export function describeReplacement(before: Configuration, after: Configuration, mayDrop: boolean): string[] {
  const topics = (test: (old: Line[], now: Line[] | undefined) => boolean) => [
    ...new Set(
      before.flatMap((host, at) =>
        [...host.keys()].filter(topic => test(host.get(topic)!, after[at]!.get(topic))),
      ),
    ),
  ]
  const dropped = topics((_, now) => now === undefined)
  const changed = topics(
    (old, now) => now !== undefined && old.some(line => !now.some(each => sameArgs(each, line))),
  )
  const list = (some: string[]) =>
    utf8(
      [
        ...new Set(
          some.map(topic => (some.includes('tls-port') && OF_TLS.test(topic) ? 'TLS (--tls)' : topic)),
        ),
      ].join(', '),
    )
  if (!mayDrop && dropped.some(topic => PROTECTIVE.test(topic) && topic !== `user ${NODE_USER}`)) {
    throw new Mistake(
      `Nothing was written, because the files would lose ${list(dropped)}. ` +
        'Repeat the options that gave them these, or add --drop if you mean it.',
    )
  }
  return Object.entries({ Dropped: dropped, Changed: changed })
    .filter(([, some]) => some.length > 0)
    .map(([what, some]) => `${what}: ${list(some)}.`)
}
