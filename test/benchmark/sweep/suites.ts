// All cases of the sweep, and their selection.
import { type Case, commandsOf, nameOf, type Suite } from './case.ts'
import { collectionSuites } from './cases/collections.ts'
import { keySuites } from './cases/keys.ts'
import { newerTypeSuites } from './cases/newer-types.ts'
import { searchSuite } from './cases/search.ts'
import { serverSuites } from './cases/server.ts'
import { stringSuites } from './cases/strings.ts'

export const suites: Suite[] = [
  ...stringSuites,
  ...collectionSuites,
  ...keySuites,
  ...serverSuites,
  ...newerTypeSuites,
  searchSuite,
]

/** The commands without a case, by the reason. */
export const unmeasured: Record<string, string> = {
  'ends the connection or the server': 'quit shutdown',
  'turns the connection into a stream': 'monitor psync sync',
  'the peers work in a child process; see the part saving': 'bgsave bgrewriteaof',
  'needs a script that is running': 'script|kill function|kill',
  'needs an ACL file': 'acl|load acl|save',
  'always fails': 'module|load module|loadex module|unload',
  'each server tests something else': 'pfselftest',
  'needs a proxy; see the part proxy': 'proxy',
  'needs a forced promotion': 'site|changed',
  'needs a journal': 'deployment|events deployment|test-webhook',
  'needs other servers':
    'deployment|found deployment|recall deployment|set failover migrate quorum|accept-loss quorum|leave ' +
    'quorum|acknowledge-loss',
  'needs a second site': 'site|detach site|join site|promote site|record site|rejoin site|switch',
  'needs other nodes': 'cluster|failover cluster|forget cluster|meet cluster|replicate',
  'needs slots that move': 'cluster|migrateslots cluster|cancelslotmigrations cluster|syncslots',
  'is for a node that is being set up': 'cluster|flushslots cluster|reset cluster|set-config-epoch',
}

/** By `all`, `@group`, a command, or a piece of the case's name with `+` for each space. */
function isCalled(each: Case, { group }: Suite, word: string): boolean {
  if (word.includes('+')) return nameOf(each).toLowerCase().replaceAll(' ', '+').includes(word)
  return word === 'all' || word === `@${group}` || commandsOf(each).includes(word)
}

export function selectSuites(words: readonly string[]): Suite[] {
  return suites
    .map(suite => ({
      ...suite,
      cases: suite.cases.filter(each => words.some(w => isCalled(each, suite, w))),
    }))
    .filter(suite => suite.cases.length > 0)
}
