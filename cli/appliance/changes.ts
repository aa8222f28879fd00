/* Which of the directives of `holdfast up` are changes, whether they may be made, and how to revert them. */
import { resolve } from 'node:path'
import type { Contents } from '../../server/config/losses.ts'
import type { Setup } from '../../server/config/setup.ts'
import { fromUtf8, utf8 } from '../../shared/config/split-args.ts'
import { type Access, accessOf, type Line, topicOf } from '../core/local/access.ts'
import { keptServers } from '../core/local/directory.ts'
import type { Layout } from '../core/local/layout.ts'
import { commandLine, revertNote } from '../core/output/hints.ts'
import {
  firstHazards,
  hazardsOf,
  refuseHazards,
  renamingHazards,
  type Situation,
  withoutData,
} from '../jobs/settings/hazards.ts'
import { passwordRules, userHazards, userRevert } from '../jobs/settings/user-change.ts'
import { isSecret, setFlag } from '../jobs/settings/values.ts'
import { type DirectiveFlags, isBackupPath, topicsSet } from './directives.ts'
import type { LastFlags } from './last-flags.ts'
import { OF_PASSWORDS } from './passwords.ts'
import { storedContents } from './stored-data.ts'
import { StoredSetup } from './stored-setup.ts'

interface Changes {
  readonly lines: Line[]
  /** To print when the lines are written. */
  readonly notes: string[]
}

const REPLICAS = 2

/**
 * Nothing is written.
 * @throws Mistake for a hazard that is not forced
 */
export function changesOf(
  plan: Layout,
  given: readonly Line[],
  last: LastFlags,
  { cache, force: isForced }: DirectiveFlags,
): Changes {
  const servers = accessOf(keptServers(plan))
  if (servers.length === 0) {
    refuseHazards(firstHazards(given, REPLICAS, cache), isForced)
    return { lines: [...given], notes: [] }
  }
  const stored = new StoredSetup(servers)
  const { lines, notes } = withoutRepeats(given, stored, last, topicsSet(plan))
  const { setup: before, users } = stored
  const after = before.with(lines)
  const changedUsers = lines
    .filter(([name]) => name === 'user')
    .map(line => [line[1]!, stored.userOf(line)] as const)
  let contents: Contents | undefined
  const situation: Situation = {
    ...withoutData('stopped', REPLICAS),
    contents: () => (contents ??= storedContents(servers, before)),
  }
  const ofUsers = userHazards(users, new Map([...users, ...changedUsers]))
  refuseHazards([...hazardsOf(before, after, situation), ...ofUsers, ...renamingHazards(lines)], isForced)
  const names = after.differences(before)
  const flags = names.flatMap(name => flagOf(name, before, servers[0]!))
  // What the data allows by then is for that run to find out.
  const force = hazardsOf(after, before, withoutData('stopped', REPLICAS)).length > 0 ? ['--force'] : []
  const tell = (what: string, revert: string[] | null): void => {
    if (revert !== null) notes.push(`Changing ${utf8(what)}.`, revertNote(commandLine(revert.map(utf8))))
  }
  if (names.length > 0) tell(names.join(', '), ['up', ...flags, ...force])
  for (const [name, user] of changedUsers) tell(`the user ${name}`, userRevert(name, users.get(name), user))
  return { lines, notes }
}

/** @param set the topics that flags have ever set */
function withoutRepeats(
  given: readonly Line[],
  stored: StoredSetup,
  last: LastFlags,
  set: readonly string[],
): Changes {
  const changes: Changes = { lines: [], notes: [] }
  const passOver = (what: string) => changes.notes.push(last.keeping(utf8(what)))
  for (const [topic, lines] of Map.groupBy(given, topicOf)) {
    const [name = '', second = '', ...rules] = lines[0]!
    const user = name === 'user' ? stored.users.get(second) : undefined
    if (last.knows(topic) ? last.repeats(topic) : set.includes(topic) && stored.mayHaveHad(lines)) {
      if (!stored.has(lines)) passOver(isSecret(name) ? topic : `${name} ${stored.setup.shown(name) || "''"}`)
    } else if (
      user !== undefined &&
      last.repeats(`passwords ${second}`) &&
      passwordRules(user).join() !== passwordRules(stored.userOf(lines[0]!)!).join()
    ) {
      changes.lines.push([
        name,
        second,
        ...rules.filter(rule => !OF_PASSWORDS.test(rule)),
        ...passwordRules(user),
      ])
      passOver(`the passwords of ${topic}`)
    } else changes.lines.push(...lines)
  }
  return changes
}

function flagOf(name: string, setup: Setup, { node }: Access): string[] {
  const value = setup.shown(name)
  return setFlag(name, isBackupPath([name, value]) ? resolve(fromUtf8(node.directory), value) : value)
}
