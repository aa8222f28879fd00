/* How sentinels and proxies go by the record (docs/internals/sentinel.md). */
import type { Edit, Rule } from '../rules.ts'

const CORE = 'sentinel/core/deployment'

function rule(name: string, file: string, test: string, fails: RegExp, ...off: Edit[]): Rule {
  return { name, off, scenario: [`simulation/sites/${file}.test.ts`, test], fails }
}

export const rules: Rule[] = [
  rule(
    'the peers are the listed sentinels',
    'members',
    'a replaced sentinel no longer counts, also after a restart and a reset (no)',
    /the peers/,
    [`${CORE}/roster.ts`, '? !isSeated :', '? false :'],
  ),
  rule(
    'a proxy takes no primary without the data',
    'members',
    'a second, empty primary gets no client, and joins once it is listed (no)',
    /the proxy's primary/,
    ['proxy/core/sentinels.ts', 'if (isDoubtful(best)) return', ''],
  ),
  rule(
    'peers bring a later record',
    'members',
    'a sentinel that has missed the replacement of all others catches up (no)',
    /the peers/,
    [`${CORE}/mirror.ts`, '!isOutdated &&', 'false &&'],
  ),
  rule(
    'any member tells a sentinel of its removal',
    'members',
    'removed hosts that return with their old files, a majority of old, change nothing (no)',
    /the removed sentinels|the stale primary/,
    [`${CORE}/mirror.ts`, 'laterRecord(master, server) !== null', 'false'],
  ),
  rule('a badge keeps two sites apart', 'strangers', 'another ID, and no listed sentinels', /the peers/, [
    'sentinel/core/hellos/hearing.ts',
    'noteBadge(step, master, badge, isOnPort)',
    '',
  ]),
  rule(
    'a copy does not join the sentinels that it overhears',
    'strangers',
    'returns: the same ID',
    /the peers|the strangers/,
    [`${CORE}/strangers.ts`, '(isOverheard &&', '(false &&'],
  ),
  rule(
    'a server hands over through its own sentinels',
    'strangers',
    'does not have its original fail over',
    /the epoch/,
    ['server/node/shutdown/final-failover.ts', 'yield* this.checkWatched(link, masterName)', ';'],
  ),
  rule(
    'a server takes no session of another deployment',
    'strangers',
    'left alone (quorum-writes no)',
    /the read/,
    ['server/commands/connection/proxy-attach.ts', '!ours.includes(wish.deployment)', 'false'],
  ),
  rule('a proxy learns the sentinels', 'proxies', 'with the help of `logins-from`', /the proxy's primary/, [
    'proxy/core/sentinels.ts',
    '!reached.includes(id)',
    'false',
  ]),
]
