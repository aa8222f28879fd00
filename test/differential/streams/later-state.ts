/** Requests about idempotent producers and released entries, and a view of their results without times. */
import type { RawClient } from '../../support/raw-client.ts'
import { plain, type Reply, show } from '../../support/reply.ts'
import { Random } from './random.ts'

const KEYS = ['s', 't']
/** Entries get IDs after this time, so `*` gives the same ID on every server, and none is ever forgotten. */
const FUTURE = 9_000_000_000_000
const NOW = /:1[5-9]\d{11}\b/g

export const START: string[][] = KEYS.flatMap(key => [
  ['XADD', key, `${FUTURE}-0`, 'f', 'v'],
  ['XADD', key, 'IDMP', 'p', 'first', '*', 'f', 'v'],
  ['XGROUP', 'CREATE', key, 'g', '0'],
  ['XGROUP', 'CREATE', key, 'h', '0'],
])

/** Follow `START`. A share `wrong` of them has a word too many, too few, or replaced. */
export function laterRequests(seed: number, count: number, wrong = 0): string[][] {
  const random = new Random(seed)
  const pick = (...some: string[]) => random.pick(some)
  const few = () => random.integer(1, 4)
  return Array.from({ length: count }, (_, n) => {
    // About every twelfth request adds an entry to each stream.
    const id = () => `${FUTURE}-${Math.max(0, Math.floor(n / 12) + 2 - random.integer(0, 12))}`
    const [key, group, consumer] = [pick(...KEYS), pick('g', 'h'), pick('a', 'b', 'c', "''")]
    const producer = pick('p', 'q', '7')
    const idempotent = pick(`IDMP ${producer} ${random.integer(0, 9)}`, `IDMPAUTO ${producer}`)
    const trim = pick('', '', '', '', '', 'MAXLEN 12', `MINID ${id()} ${pick('', 'DELREF', 'ACKED')}`)
    const add = `XADD ${key} ${idempotent} ${trim} * ${pick('f v', 'f w', 'f v g w', 'g w f v', `f ${n}`)}`
    const nack =
      `XNACK ${key} ${group} ${pick('SILENT', 'FAIL', 'FATAL')} IDS 3 ${id()} ${id()} ${id()} ` +
      `${pick('', '', `RETRYCOUNT ${few() - 1}`)} ${pick('', 'FORCE')}`
    const read = `XREADGROUP GROUP ${group} ${consumer} COUNT ${few()}`
    const idle = pick('0', '999999')
    const words = pick(
      ...[add, add, add, add, nack, nack, nack],
      random.chance(0.2)
        ? `XCFGSET ${key} ${pick(`IDMP-MAXSIZE ${few()}`, `IDMP-DURATION ${few()}00`)}`
        : add,
      `XIDMPRECORD ${key} ${producer} ${random.integer(0, 9)} ${id()}`,
      `${read} STREAMS ${key} ${pick('>', '>', '0')}`,
      `${read} CLAIM 999999 ${pick('', 'NOACK')} STREAMS ${key} >`,
      `XCLAIM ${key} ${group} ${consumer} ${idle} ${id()} ${id()} ${pick('', 'JUSTID')}`,
      `XAUTOCLAIM ${key} ${group} ${consumer} ${idle} ${pick('0', id())} COUNT ${few()} ${pick('', 'JUSTID')}`,
      `XPENDING ${key} ${group} ${pick('', '- + 9', 'IDLE 999999 - + 9', `- + 9 ${consumer}`)}`,
      pick(`XACK ${key} ${group} ${id()} ${id()}`, `XDEL ${key} ${id()}`),
      `${pick(`XDELEX ${key}`, `XACKDEL ${key} ${group}`)} ${pick('', 'DELREF', 'ACKED')} IDS 1 ${id()}`,
      `XGROUP DELCONSUMER ${key} ${group} ${consumer}`,
    )
      .split(' ')
      .filter(Boolean)
    if (/^X(ADD|NACK|CFGSET|IDMPRECORD)$/.test(words[0]!) && random.chance(wrong)) {
      const odd = pick(
        "''",
        '0',
        '-1',
        'x',
        'IDS',
        'FORCE',
        'EXACT',
        'RETRYCOUNT',
        'IDMP',
        'IDMPAUTO',
        'IIDS-ADDED',
      )
      words.splice(
        random.integer(2, words.length),
        random.integer(0, 1),
        ...(random.chance(0.7) ? [odd] : []),
      )
    }
    return words.map(word => (word === "''" ? '' : word))
  })
}

/** A reply as text, without times of day and idle times. */
export function timeless([name]: readonly string[], reply: Reply): string {
  const isRow = (items: readonly Reply[]) => items.length === 4 && items[2]!.kind === 'integer'
  const withoutIdle = (part: Reply): Reply => {
    if (!('items' in part)) return part
    const items = part.items.map(withoutIdle)
    const idle = isRow(items) ? Number(plain(items[2]!)) : -1
    if (idle >= 0 && idle < 999_999) items[2] = items[3]!
    return { ...part, items }
  }
  const hasIdle = name === 'XPENDING' || name === 'XREADGROUP'
  return show(hasIdle ? withoutIdle(reply) : reply).replace(NOW, ':now')
}

const LAYOUT = ['radix-tree-keys', 'radix-tree-nodes']
/** What a server does not receive from a log. */
export const OWN_TIMES = ['seen-time', 'active-time']

/** XINFO STREAM FULL of all keys, without the named fields. */
export async function laterState(client: RawClient, without: readonly string[] = []): Promise<string> {
  const omitted = new Set([...LAYOUT, ...without])
  const isOmitted = (item: Reply | undefined) => item?.kind === 'bulk' && omitted.has(item.text)
  const kept = (part: Reply): Reply => {
    if (!('items' in part)) return part
    const items = part.items.filter((item, at) => !isOmitted(item) && !isOmitted(part.items[at - 1]))
    return { ...part, items: items.map(kept) }
  }
  const replies = await client.pipeline(KEYS.map(key => ['XINFO', 'STREAM', key, 'FULL', 'COUNT', 0]))
  return replies.map(reply => show(kept(reply))).join('\n')
}

export function withoutNow(state: string): string {
  return state.replace(NOW, ':now')
}

/** Claims all released entries, and so shows their order. */
export async function claimReleased(client: RawClient): Promise<string[]> {
  const requests = KEYS.flatMap(key =>
    ['g', 'h'].map(group => `XREADGROUP GROUP ${group} last CLAIM 999999 STREAMS ${key} >`.split(' ')),
  )
  return (await client.pipeline(requests)).map(reply => timeless(['XREADGROUP'], reply))
}
