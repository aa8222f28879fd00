/**
 * Who has changed what. The journal wraps the few commands that concern it, so no other request pays for it.
 * Users are compared before and after a command, whose own words may be passwords.
 */
import { headOf } from '../../acl/roles.ts'
import type { User } from '../../acl/user.ts'
import type { Users } from '../../acl/users.ts'
import type { Client } from '../../client/client.ts'
import { CONTROL_PLANE } from '../../client/local.ts'
import type { CommandContext } from '../../command/context.ts'
import { utf8 } from '../../config/split-args.ts'
import type { Args } from '../../resp/args.ts'
import { type Actor, type Draft, httpActor, tidy } from '../entry.ts'

const NAME_MAX = 100
const WORDS_MAX = 32

export const USER_COMMANDS: readonly string[] = [
  'acl|setuser',
  'acl|deluser',
  'acl|setrole',
  'acl|delrole',
  'acl|load',
]

/** Looks at a command before it runs. What it returns is called afterwards, unless the reply is an error. */
type Auditor = (args: Args) => (() => void) | null

/** @param names as in ACL rules */
export function audit({ commands, reply }: CommandContext, names: readonly string[], auditor: Auditor): void {
  for (const entry of commands.entries().filter(({ name }) => names.includes(name))) {
    const run = entry.run!
    entry.run = (ctx, args) => {
      const { errors } = reply
      // Another node of this process may have the same table.
      const after = ctx.reply === reply ? auditor(args) : null
      run(ctx, args)
      if (reply.errors === errors) after?.()
    }
  }
}

function shown(bytes: string): string {
  return tidy(utf8(bytes.slice(0, 4 * NAME_MAX)), NAME_MAX)
}

export function quoted(bytes: string): string {
  return JSON.stringify(shown(bytes))
}

/** The arguments from the i-th on. */
export function wordsFrom(args: Args, i: number): string[] {
  return Array.from({ length: Math.min(args.argc - i, WORDS_MAX) }, (_, at) =>
    args.text(i + at, NAME_MAX),
  ).map(word => (/^[\w.:*-]+$/.test(word) ? word : quoted(word)))
}

export function actorOf({ user, addr, laddr, name }: Client): Actor {
  if (laddr === CONTROL_PLANE) return httpActor(addr)
  return { user: shown(user), address: shown(addr), name: shown(name) }
}

/** Returns a function that tells what has changed since. */
export function watchUsers(users: Users): () => Draft[] {
  const before = users.snapshot()
  return () => {
    const after = users.snapshot()
    return [...new Set([...before.keys(), ...after.keys()])].flatMap((name): Draft[] => {
      const change = before.get(name) === after.get(name) ? '' : changeOf(before.get(name), after.get(name))
      if (change === '') return []
      const [kind, own] = headOf(name)
      return [
        { kind: 'user', topic: shown(name), severity: 'info', text: `The ${kind} ${quoted(own)} ${change}.` },
      ]
    })
  }
}

function changeOf(before: User | undefined, after: User | undefined): string {
  const rulesOf = (user: User): string =>
    JSON.stringify(
      utf8(
        user
          .rules()
          .filter(rule => !/^#|sanitize-payload$/.test(rule))
          .join(' '),
      ),
    )
  if (after === undefined) return 'was deleted'
  if (before === undefined) return `was created with the rules ${rulesOf(after)}`
  const changes = [
    before.hashes().join() !== after.hashes().join() && 'other passwords',
    rulesOf(before) !== rulesOf(after) && `the rules ${rulesOf(after)}`,
  ].filter(Boolean)
  return changes.length === 0 ? '' : `now has ${changes.join(' and ')}`
}
