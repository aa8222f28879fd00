/**
 * Writes the reference pages of docs/ from the programs' own tables: configuration.md from the directives,
 * commands.md from the commands, conditions.md from the conditions of health. Run it with `npm run docs`;
 * `make check` checks that they are up to date.
 */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { sentinelCommands } from '../sentinel/commands/list.ts'
import { sentinelDirectives } from '../sentinel/config/directives.ts'
import { allCommands } from '../server/commands/all.ts'
import { advanced, holdfast } from '../server/config/directives/advanced.ts'
import { backup } from '../server/config/directives/backup.ts'
import { cluster } from '../server/config/directives/cluster.ts'
import { dataStructures } from '../server/config/directives/data-structures.ts'
import { general } from '../server/config/directives/general.ts'
import { limits } from '../server/config/directives/limits.ts'
import { memoryLimits } from '../server/config/directives/memory.ts'
import { network } from '../server/config/directives/network.ts'
import { observability } from '../server/config/directives/observability.ts'
import { persistence } from '../server/config/directives/persistence.ts'
import { replication } from '../server/config/directives/replication.ts'
import { search } from '../server/config/directives/search.ts'
import { security } from '../server/config/directives/security.ts'
import { isShared } from '../server/config/shared-directives.ts'
import { directives } from '../server/config/table.ts'
import type { Command } from '../shared/command/command.ts'
import { type Notation, usageOf } from '../shared/command/usage.ts'
import type { Directive } from '../shared/config/directive.ts'
import { tlsDirectives } from '../shared/config/tls.ts'
import { CONDITIONS } from '../shared/health/conditions.ts'
import { ABSENT_CATEGORIES, ABSENT_INFO, ABSENT_SENTINEL_INFO, type Absent } from './absent.ts'

const CHAPTERS: readonly [string, readonly Directive[]][] = [
  ['Holdfast’s own', holdfast],
  ['Network', network],
  ['TLS', tlsDirectives],
  ['General', general],
  ['Limits', limits],
  ['Memory', memoryLimits],
  ['Replication', replication],
  ['Persistence', persistence],
  ['Backups', backup],
  ['Security', security],
  ['Data structures', dataStructures],
  ['Search', search],
  ['Observability', observability],
  ['Cluster', cluster],
  ['Advanced', advanced],
]

const GENERATED =
  '<!-- Made by `npm run docs`. Change the tables that the programs run on, not this page. -->'

/** The text of every generated page, by its name in docs/. */
export function built(): Map<string, string> {
  return new Map([
    ['configuration.md', configuration()],
    ['commands.md', commands()],
    ['conditions.md', conditions()],
  ])
}

function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]) =>
    `| ${cells.map(cell => cell.replaceAll('|', '\\|')).join(' | ')} |`
  return [line(head), line(head.map(() => '---')), ...rows.map(line)].join('\n')
}

const code = (text: string) => (text === '' ? '' : `\`${text}\``)

// Configuration
// -------------------------------------------------------------------------------------------------

function configuration(): string {
  const chapters = CHAPTERS.map(
    ([title, directives]) => `### ${title}\n\n${directiveTable(directives, isShared)}`,
  )
  return `# Configuration

${GENERATED}

Directives go into a file (\`holdfast server redis.conf\`) or on the command line (\`--maxmemory 2gb\`). \`CONFIG SET\` changes
those that are not marked *at start*, and \`CONFIG REWRITE\` writes them into the file. Names, defaults and bounds are
those of Redis 7.2. The directives that Redis 8.8 and Valkey 9.1 add exist too; their own files explain them. A directive
without an effect here is accepted and kept, so existing files work; the log names those in use.

The defaults below are those of \`holdfast server\`. \`holdfast up\`, \`holdfast init\` and the chart
override some of them, such as \`quorum-writes\`, \`appendonly\` and \`shared-config\`.

With [\`shared-config\`](shared-config.md), a change of a directive that is marked *shared* reaches all servers. All others are
each server's own.

Holdfast runs no modules. \`loadmodule\` of a module that comes with Redis 8 or with Valkey's bundle (JSON, search, time
series, Bloom filters) is logged and skipped, since their commands are built in. So are those of its directives that are
not listed below. Any other \`loadmodule\` stops the start.

## Server

${chapters.join('\n\n')}

## Sentinel

\`sentinel monitor <name> <host> <port> <quorum>\` and all other \`sentinel ...\` lines are those of Redis Sentinel, also
in Valkey's spelling. These are Holdfast's own:

| line | default | |
|---|---|---|
| \`sentinel fast-detection <name> <yes or no>\` | \`yes\` | whether a primary that has crashed is [replaced at once](operations.md#failovers), without waiting for \`down-after-milliseconds\` |
| \`sentinel refused-after-milliseconds <name> <ms>\` | \`0\` | a server that refuses connections is down after this time, which takes the place of \`fast-detection\`; 0: not set |
| \`sentinel deployment-id <name> <id>\` | none | the deployment whose record it follows, and saves as \`known-deployment\` and, with two sites, \`known-site\`. Setting an empty ID drops the record, as Redis needs before it reads this file |
| \`sentinel reboot-guard <name> <yes or no>\` | \`yes\` | whether a primary that restarted with less data than its replicas is replaced |

A sentinel uses the directives below. Other directives of a server's file are accepted, too, and do nothing.

${directiveTable(sentinelDirectives.filter(({ ignored }) => ignored === null))}
`
}

/** Without a text of its own, a sentinel's directive means what the server's of that name does. */
const described = (name: string) => directives.find(each => each.name === name)?.about ?? ''

function directiveTable(members: readonly Directive[], shares = (_name: string) => false): string {
  const rows = members
    .filter(({ hidden }) => !hidden)
    .map(({ name, aliases, kind, initial, immutable, ignored, about }) => [
      [name, ...aliases].map(code).join(', '),
      code(initial.join(' ')),
      kind.word.replaceAll('-', ' '),
      [
        about ?? described(name),
        shares(name) ? 'shared' : '',
        immutable ? 'at start' : '',
        ignored === null ? '' : `no effect: ${ignored}`,
      ]
        .filter(Boolean)
        .join('; '),
    ])
  return table(['directive', 'default', 'value', ''], rows)
}

// Commands
// ------------------------------------------------------------------------------------------------------

// biome-ignore lint/suspicious/noExplicitAny: the context of a command does not matter here.
type AnyCommand = Command<any>

function commands(): string {
  const all = allCommands as readonly AnyCommand[]
  const chapters = [...new Set(all.map(({ group }) => group))]
    .sort((a, b) => title(a).localeCompare(title(b), 'en'))
    .map(group => `### ${title(group)}\n\n${commandTable(all.filter(each => each.group === group))}`)
  return `# Commands

${GENERATED}

What \`COMMAND DOCS\` answers, as a page. The column *since* names the version of Redis or Valkey that a command came with.
\`COMMAND DOCS <name>\` also tells what a command costs; there, finding a key, copying one element and any work on a small,
packed collection count as O(1). \`<name> HELP\` explains the options of subcommands.

## Server

${chapters.join('\n\n')}

## Sentinel

${commandTable(sentinelCommands as readonly AnyCommand[])}

## Missing from INFO and ACL CAT

INFO has the fields of Redis 8.8 and of Valkey 9.1, except these. \`N\` stands for a number, and \`line.part\` for a part of
a line.

${absentTable('fields', ABSENT_INFO)}

A sentinel also lacks these:

${absentTable('fields', ABSENT_SENTINEL_INFO)}

ACL categories have the commands that they have there, except these:

${absentTable('category and command', ABSENT_CATEGORIES)}
`
}

function absentTable(what: string, list: readonly Absent[]): string {
  return table(
    [what, 'why'],
    list.map(({ names, reason }) => [names.map(code).join(', '), reason]),
  )
}

const TITLES: Readonly<Record<string, string>> = {
  bf: 'Bloom filter',
  cf: 'Cuckoo filter',
  cms: 'Count-min sketch',
  json: 'JSON',
  module: 'Vector set',
  tdigest: 'T-digest',
  timeseries: 'Time series',
  topk: 'Top-K',
}

const title = (group: string) =>
  TITLES[group] ?? group.charAt(0).toUpperCase() + group.slice(1).replaceAll('-', ' ')

function commandTable(members: readonly AnyCommand[]): string {
  const rows = members
    .flatMap(member =>
      member.subcommands === undefined
        ? [row(member, '')]
        : member.subcommands.map((each: AnyCommand) => row(each, `${member.name} `)),
    )
    .sort(([a], [b]) => a!.localeCompare(b!))
  return table(['command', 'what it does', 'since'], rows)
}

const NOTATION: Notation = { value: name => name, or: ' | ', choice: text => `<${text}>` }

function row({ name, syntax = '', summary, since }: AnyCommand, container: string): string[] {
  return [code(`${container}${name} ${usageOf(syntax, NOTATION)}`.trim()), summary, since]
}

// Conditions
// ------------------------------------------------------------------------------------------------------

function conditions(): string {
  const rows = Object.entries(CONDITIONS).map(([name, condition]) => {
    const { severity, cause, remedy, unready, sheds, alert } = condition
    const advice = remedy
      .replace(/"(holdfast [^"]*)"/g, '`$1`')
      .replace(/"Stops[^"]*" in the runbook/, '[the runbook](runbook.md#stops-that-need-an-operator)')
    const more = alert === undefined ? '' : ` [More](runbook.md#${alert.toLowerCase()}).`
    const probes = [unready && '`/readyz`', sheds && '`/servingz`'].filter(Boolean).join(', ')
    return [code(name), severity, cause, advice + more, probes]
  })
  return `# Conditions

${GENERATED}

\`holdfast status\`, the topology pages, \`INFO health\` and the metric \`holdfast_condition\` use these codes. *By role* is
critical on a primary, and a warning on a replica. A *note* changes neither the status nor an exit code.
The last column has the [probes](operations.md#monitoring) that a
condition can fail; \`/readyz\` also fails whenever a primary answers writes with an error.

${table(['code', 'severity', 'cause', 'remedy', 'probes'], rows)}
`
}

if (import.meta.main) {
  for (const [name, text] of built()) writeFileSync(join(import.meta.dirname, name), text)
}
