/*
 * The user that docs/security.md recommends sees and changes nothing of another user's keys, indexes,
 * channels and libraries. The requests come from the syntax in the command table, so a new command is covered.
 *
 * Each request goes to two servers that differ only in what the other user has. If their replies differ, it
 * has shown something. If that user's state differs afterwards, it has changed something.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { allCommands } from '../../../server/commands/all.ts'
import { Random } from '../../differential/streams/random.ts'
import { type Form, filling, forms, makeRequest } from '../../integration/security/requests.ts'
import { NEW_VALUES } from '../../support/all-types.ts'
import { ServerRoom } from '../commands/server-room.ts'

const page = readFileSync(join(import.meta.dirname, '../../../docs/security.md'), 'utf8')
const RULES = /`user shop on >secret (.*?)`/.exec(page)![1].replaceAll('\\|', '|')

/** These are `@dangerous`, and confined all the same. */
const GRANTED = '+keys +ft.dropindex +ft.drop +ft.tagvals'

/** The other user has a key, an index, a dictionary and a channel of this name. */
const FOREIGN = 'billing:x'
const library = (name: string, result: string) =>
  `#!lua name=${name}\nredis.register_function('${name}', function() return '${result}' end)`
const FOREIGN_WORDS = [FOREIGN, 'billing:', 'billing:alias', 'billing', library('billing', 'forged')]

/** These give figures of the whole server, or depend on its table of keys. They must not show a name or value. */
const OF_SERVER = /^(DBSIZE|INFO|SCAN|RANDOMKEY|MEMORY|PUBSUB NUMPAT)/

const OWN = [
  ...filling()
    .filter(request => !request.some(word => word.endsWith('-large')))
    .map(request => request.map(word => word.replace(/^(string|list|set|hash|zset|hll|stream)$/, 'shop:$1'))),
  ...NEW_VALUES.filter(line => !line.includes('-long')).map(line =>
    line.replaceAll('{b}', 'shop:').split(' '),
  ),
  'FT.CREATE own PREFIX 1 shop: SCHEMA a TEXT b TAG'.split(' '),
]
const OWN_KEYS = [...new Set(OWN.flat().filter(word => /^shop:./.test(word)))]

class Shared extends ServerRoom {
  private readonly subscriber = this.connect()

  constructor(isInUse: boolean) {
    super({ 'notify-keyspace-events': 'KEA' }, null)
    const field = isInUse ? 'SECRET TEXT b TAG' : 'other TAG'
    const lines = [
      `ACL SETUSER shop on >secret ${RULES} ${GRANTED}`,
      `FT.CREATE ${FOREIGN} PREFIX 1 billing: SCHEMA ${field}`,
      `FT.ALIASADD billing:alias ${FOREIGN}`,
      'FT.CREATE all SCHEMA a TEXT b TAG',
      ...(isInUse
        ? [
            `HSET ${FOREIGN} SECRET SECRET a SECRET b SECRET`,
            'SET billing:SECRET SECRET',
            'FT.CREATE billing:SECRET PREFIX 1 billing:none SCHEMA a TAG',
            'TS.CREATE billing:SECRET-series LABELS a SECRET',
            `FT.SYNUPDATE ${FOREIGN} SECRET SECRET secrets`,
            `FT.DICTADD ${FOREIGN} SECRET aa`,
          ]
        : []),
    ]
    const loads = ['FUNCTION', 'LOAD', library('billing', 'right')]
    for (const request of [...OWN, ...lines.map(line => line.split(' ')), loads])
      expect(this.raw(request), request.join(' ')).not.toMatch(/^-/)
    if (isInUse)
      for (const verb of ['SUBSCRIBE', 'SSUBSCRIBE'])
        this.raw([verb, FOREIGN, 'billing:SECRET'], this.subscriber)
  }

  /** The user may have changed or deleted its own keys. */
  refill(): void {
    this.raw(['DEL', ...OWN_KEYS])
    for (const request of OWN) this.raw(request)
  }

  /** What the other user has. A search shows where its names of indexes lead. */
  state(): string {
    const keys = this.say('KEYS *').match(/"(?!shop:)[^" ]*"/g) ?? []
    const isForeign = ({ name }) => /^(\[")?(billing:(x|alias)|all)\b/.test(name)
    return JSON.stringify([
      keys
        .sort()
        .map(key => [key, this.say(`DUMP ${key.slice(1, -1)}`), this.say(`PTTL ${key.slice(1, -1)}`)]),
      this.server.metadata.all().filter(isForeign),
      this.say('FT.SEARCH billing:alias *'),
      this.say('FCALL billing 0'),
      this.heard(this.subscriber),
    ])
  }

  /** All that a new connection of the user receives for a request, while `meanwhile` happens. */
  answer(request: string[], meanwhile: string[]): string {
    const client = this.connect()
    this.raw(['HELLO', '3', 'AUTH', 'shop', 'secret'], client)
    const reply = this.raw(request, client)
    for (const line of meanwhile) this.say(line)
    const later = this.heard(client)
    this.engine.disconnected(client)
    return reply + later
  }
}

/** Requests on the user's own things; each also cut short, and with a foreign word in each place. */
function requestsOf(form: Form, random: Random): string[][] {
  const words = { keys: OWN_KEYS, texts: ['own', 'own', 'a', 'all'], numbers: ['0', '1', '1', '2'] }
  const hasNames = ['search', 'scripting', 'pubsub'].includes(form.group)
  const foreign = hasNames ? FOREIGN_WORDS : [FOREIGN]
  const requests = Array.from({ length: hasNames ? 12 : 5 }, () => makeRequest(form, words, random))
  const variants = requests.flatMap(request => [
    request,
    ...request.flatMap((_, at) =>
      at < form.words.length || at > 8
        ? []
        : foreign.flatMap(word => [request.with(at, word), [...request.slice(0, at), word]]),
    ),
  ])
  return [...new Map(variants.map(request => [String(request), request])).values()]
}

/** The syntax does not say how to make these valid. */
const VALID = [
  'FT.CREATE billing:alias PREFIX 1 shop: SCHEMA a TEXT',
  `FT.SPELLCHECK own ab TERMS INCLUDE ${FOREIGN}`,
  'FT.ADD all shop:new 0.5 PAYLOAD a FIELDS a b',
  'FT.SEARCH all *',
  'FT.AGGREGATE all * LOAD *',
  'FT.TAGVALS all b',
  'TS.QUERYINDEX a=SECRET',
  'TS.QUERYLABELS VALUES a',
  'SORT shop:list BY nosort GET billing:SECRET*',
  'CLIENT TRACKING ON BCAST',
  'SCAN 0 COUNT 1000',
  'PSUBSCRIBE *',
  'KEYS *',
  'INFO everything',
].map(line => line.split(' '))

function faultsOf(form: Form, inScript: boolean, rooms: Shared[], random: Random): string[] {
  const name = form.words.join(' ')
  const listens = form.group === 'pubsub' || form.group === 'connection'
  const meanwhile = listens ? ['SET billing:SECRET SECRET', 'PUBLISH billing:SECRET-news SECRET'] : []
  const valid = VALID.filter(request => request.join(' ').startsWith(`${name} `))
  for (const room of rooms) room.refill()
  const before = rooms.map(room => room.state())
  for (const plain of [...valid, ...requestsOf(form, random)]) {
    const request = inScript ? ['EVAL', 'return redis.pcall(unpack(ARGV))', '0', ...plain] : plain
    const [inUse, unused] = [rooms[0].answer(request, meanwhile), rooms[1].answer(request, [])]
    const shows = OF_SERVER.test(name) || plain.includes('all') ? /SECRET/i.test(inUse) : inUse !== unused
    if (shows) return [`${request.join(' ')} shows ${inUse.slice(0, 200)}`]
    const mayChange = rooms.flatMap(room => room.logged()).length > 0 || form.group === 'pubsub'
    if (mayChange && rooms.some((room, n) => room.state() !== before[n]))
      return [`${request.join(' ')} changes`]
  }
  return []
}

test.each([
  ['directly', false],
  ['from a script', true],
])('no command shows or changes what another user has, %s', (_, inScript) => {
  expect(forms.length).toBeGreaterThanOrEqual(allCommands.length)
  const random = new Random(Number(process.env.FUZZ_SEED ?? 1))
  const faults = [...Map.groupBy(forms, ({ group }) => group).values()].flatMap(family => {
    const rooms = [new Shared(true), new Shared(false)]
    return family.flatMap(form => faultsOf(form, inScript, rooms, random))
  })
  expect(faults).toEqual([])
})
