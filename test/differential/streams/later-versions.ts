/*
 * Cases where Holdfast replies as Redis 7.2 (and later versions, for hashes) and the real server, 7.0,
 * replies differently; and our only own difference that is visible. Each entry describes the change and
 * recognises exactly this difference; everything else is a failure. How scores are printed is in doubles.ts.
 */
import { type Reply, show } from '../../support/reply.ts'
import type { Request } from './generate.ts'

interface Change {
  reason: string
  /** `request` is in capitals and joined by spaces; the replies are in the form of show(). */
  covers(request: string, theirs: string, ours: string, argc: number): boolean
}

export const changes: Change[] = [
  {
    reason: '7.2 added CLIENT SETINFO and CLIENT NO-TOUCH',
    covers: (request, theirs, ours) =>
      /^CLIENT (SETINFO|NO-TOUCH)\b/.test(request) &&
      theirs.startsWith('-ERR unknown subcommand') &&
      !ours.startsWith('-ERR unknown subcommand'),
  },
  {
    reason: '7.2 has lists and sets as listpacks; encodings.test.ts says which',
    covers: (request, theirs, ours) =>
      request.startsWith('OBJECT ENCODING ') &&
      (theirs === '$quicklist' || theirs === '$hashtable') &&
      ours === '$listpack',
  },
  {
    reason: '7.2 makes the result of a set operation in the encoding of the sets it comes from',
    covers: (request, theirs, ours) =>
      /^OBJECT ENCODING STORED:\d$/.test(request) &&
      theirs === '$intset' &&
      (ours === '$listpack' || ours === '$hashtable'),
  },
  {
    reason: 'SORT makes a skip list of a sorted set; not here, where reading changes nothing (sort-key.ts)',
    covers: (request, theirs, ours) =>
      /^OBJECT ENCODING SORTED:\d$/.test(request) && theirs === '$skiplist' && ours === '$listpack',
  },
  {
    reason: '7.2 added ZRANK and ZREVRANK WITHSCORE',
    covers: (request, theirs, ours) =>
      /^Z(REV)?RANK /.test(request) &&
      /^-ERR wrong number of arguments for 'z(rev)?rank' command$/.test(theirs) &&
      !ours.includes('wrong number of arguments'),
  },
  {
    reason: 'Valkey 9.2 added MOVE REPLACE',
    covers: (request, theirs, ours) =>
      request.startsWith('MOVE ') &&
      theirs.includes('wrong number of arguments') &&
      ours === '-ERR syntax error',
  },
  {
    reason: '7.4 added HSCAN NOVALUES, Valkey 8 ZSCAN NOSCORES',
    covers: (request, theirs, ours) =>
      /^(HSCAN .* NOVALUES|ZSCAN .* NOSCORES)\b/.test(request) &&
      theirs === '-ERR syntax error' &&
      ours !== theirs,
  },
  {
    reason: 'Valkey 8 lets BITCOUNT leave out the end',
    covers: (request, theirs, ours, argc) =>
      request.startsWith('BITCOUNT ') && argc === 3 && theirs === '-ERR syntax error' && ours !== theirs,
  },
  {
    reason: '7.2 refuses the one rank that has no opposite',
    covers: (request, _, ours) =>
      /^LPOS .* RANK -9223372036854775808\b/.test(request) &&
      ours === '-ERR value is out of range, value must between -9223372036854775807 and 9223372036854775807',
  },
  {
    reason: '7.2 tells a timeout that is too long; in 7.0 it overflows and seems negative',
    covers: (request, theirs, ours) =>
      /^B[LRZ]/.test(request) &&
      theirs === '-ERR timeout is negative' &&
      ours === '-ERR timeout is out of range' &&
      /\b(1E400|9223372036854775808|9223372036854775807|INF)\b/.test(request),
  },
  {
    reason: 'later versions say what is wrong when a millisecond has no sequence number left',
    covers: (request, theirs, ours) =>
      /^XADD .*-\* /.test(request) &&
      theirs === '-ERR Elements are too large to be stored' &&
      ours === '-ERR The ID specified in XADD is equal or smaller than the target stream top item',
  },
  {
    reason: '7.2 names the command whose streams and IDs do not match in number, and what an ID may be in it',
    covers: (request, theirs, ours) =>
      /^XREAD(GROUP)? /.test(request) &&
      theirs.startsWith('-ERR Unbalanced XREAD list of streams') &&
      /^-ERR Unbalanced 'xread(group)?' list of streams: for each stream key an ID or '[$>]'/.test(ours),
  },
]

export function changedSince70(argv: Request, theirs: Reply, ours: Reply): boolean {
  const request = argv.join(' ').toUpperCase()
  return changes.some(change => change.covers(request, show(theirs), show(ours), argv.length))
}
