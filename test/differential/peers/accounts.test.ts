/*
 * Accounts for every directive, ACL category, notification class and field of INFO that the peers have: it
 * exists here, or is listed with its reason. A listed name that we have, or that no peer has, fails too.
 * test/unit/config/no-effect.test.ts checks that each directive is read or says why it has no effect.
 */
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { beforeAll, describe, expect, test } from 'vitest'
import { ABSENT_CATEGORIES, ABSENT_INFO, ABSENT_SENTINEL_INFO } from '../../../docs/absent.ts'
import { sentinelDirectives } from '../../../sentinel/config/directives.ts'
import { directives } from '../../../server/config/table.ts'
import { ABSENT_COMMANDS } from '../../../shared/acl/absent-commands.ts'
import { Refusal, setArguments } from '../../../shared/config/directive.ts'
import { hasOracles, oracleProgram, oracles } from '../../support/oracles.ts'
import { plain, show } from '../../support/reply.ts'
import { type ServerProcess, startHoldfast, startSentinel, startServer } from '../../support/servers.ts'
import { ask, talk } from './talk.ts'

const sorted = names => [...new Set(names)].sort()
const listed = list => sorted(list.flatMap(({ names }) => names))
const lacking = (theirs, ours) => sorted(theirs.filter(name => !ours.includes(name)))
const named = (table, name) => table.find(each => each.name === name || each.aliases.includes(name))

describe.skipIf(!hasOracles)('Redis 8.8 and Valkey 9.1', () => {
  let server: ServerProcess
  let peers: ServerProcess[]
  beforeAll(async () => {
    ;[server, ...peers] = await Promise.all([
      startHoldfast(),
      ...oracles.map(oracle => startServer(oracle, { config: '' })),
    ])
  })

  const ofPeers = async read => (await Promise.all(peers.map(read))).flat()

  /** With the hidden ones, which only a complete rewrite shows. */
  async function directivesOf(peer) {
    const shown = (await ask(peer, 'CONFIG GET *')).filter((_, i) => i % 2 === 0)
    await ask(peer, 'DEBUG CONFIG-REWRITE-FORCE-ALL')
    return sorted([...shown, ...readFileSync(peer.configPath, 'latin1').match(/^(?!user )[a-z][\w-]*/gm)])
  }

  test('servers and sentinels know every directive, and our own are described', async () => {
    const theirs = await ofPeers(directivesOf)
    expect(theirs.length).toBeGreaterThan(450)
    expect(theirs.filter(name => !named(directives, name) || !named(sentinelDirectives, name))).toEqual([])
    const own = directives.filter(({ name }) => !theirs.includes(name))
    expect(
      own.filter(({ about, ignored }) => about === null && ignored === null).map(({ name }) => name),
    ).toEqual([])
  })

  /** Why a peer refuses a value. The second pair is wrong in any case, so nothing changes or starts. */
  async function refusalOf(peer, name, value) {
    const other = name === 'hz' ? 'timeout' : 'hz'
    const said = show((await talk(peer, [['CONFIG', 'SET', name, value, other, 'wrong']]))[0])
    if (!/can't set/.test(said)) return said.includes(`'${other}'`) ? '' : said
    const run = spawnSync(oracleProgram(peer.maker), [`--${name}`, value, '--wrong', 'x'], {
      cwd: peer.directory,
    })
    return String(run.stderr)
  }

  /** The default of a directive, and all names or both bounds that the peer's errors mention. */
  async function valuesOf(peer, name) {
    const [, initial] = await ask(peer, `CONFIG GET ${name}`)
    if (['string', 'directory'].includes(named(directives, name).kind.word)) return [initial]
    let said = await refusalOf(peer, name, 'wrong')
    if (said.includes("'yes' or 'no'")) return ['yes', 'no']
    if (said.includes('integer')) said = await refusalOf(peer, name, '-9223372036854775807')
    else if (said.includes('memory value')) said = await refusalOf(peer, name, '18446744073709551614')
    const names = /one of the following: (.*)/.exec(said)?.[1].split(', ')
    return [initial, ...(names ?? /between (\S+) and (\S+) incl/.exec(said)?.slice(1) ?? [])]
  }

  test('every directive takes their default, their bounds and all their names', async () => {
    const refused = []
    let tried = 0
    for (const peer of peers) {
      for (const name of await directivesOf(peer)) {
        const { kind, initial } = named(directives, name)
        for (const value of await valuesOf(peer, name)) {
          tried++
          if (kind.parse(setArguments(kind, value), initial, true) instanceof Refusal)
            refused.push(`${name} ${value}`)
        }
      }
    }
    expect(tried).toBeGreaterThan(1000)
    expect(refused).toEqual([])
  })

  /** `@category` and `@category:command`. */
  async function categoriesOf(to) {
    const names = await ask(to, 'ACL CAT')
    const members = await talk(
      to,
      names.map(name => `ACL CAT ${name}`),
    )
    return names.flatMap((name, i) => [
      `@${name}`,
      ...plain(members[i]).map(each => `@${name}:${each.toLowerCase()}`),
    ])
  }

  test('rules may name every category and command, and categories have the same commands', async () => {
    const [theirs, ours] = [await ofPeers(categoriesOf), await categoriesOf(server)]
    const commandsOf = async to => (await ask(to, 'COMMAND LIST')).map(name => name.toLowerCase())
    const absent = lacking(await ofPeers(commandsOf), await commandsOf(server))
    expect(absent).toEqual(sorted(ABSENT_COMMANDS))
    const differing = lacking(theirs, ours).filter(line => !absent.includes(line.split(':')[1]))
    expect(differing).toEqual(listed(ABSENT_CATEGORIES))
    const rules = sorted([...theirs, ...absent].map(line => `+${line.split(':').at(-1)}`))
    expect(await ask(server, ['ACL', 'SETUSER', 'u', ...rules])).toBe('OK')
  })

  test('every letter of notify-keyspace-events is taken and printed alike', async () => {
    // Only later releases than the oracles have b and p.
    const letters = Array.from({ length: 94 }, (_, i) => String.fromCharCode(33 + i)).filter(
      letter => !'bp'.includes(letter),
    )
    const taken = async to => {
      const requests = letters.flatMap(letter => [
        `CONFIG SET notify-keyspace-events ${letter}`,
        'CONFIG GET notify-keyspace-events',
      ])
      const replies = await talk(to, requests)
      return letters.flatMap((letter, i) =>
        replies[2 * i].kind === 'error' ? [] : [`${letter} ${show(replies[2 * i + 1])}`],
      )
    }
    expect(sorted(await taken(server))).toEqual(sorted(await ofPeers(taken)))
  })

  const LATER_WRITES =
    `SET s 1;SET s 2 IFEQ 1;INCREX s EX 100;DELEX s IFEQ 3;SET s 1;DELIFEQ s 1;MSETEX 1 s 1 EX 100
HSET h a 1 b 2 c 3 d 4;HEXPIRE h 100 FIELDS 1 a;HPERSIST h FIELDS 1 a;HPEXPIREAT h 1 FIELDS 1 a
HSETEX h EX 100 FIELDS 1 e 5;HGETEX h PERSIST FIELDS 1 e;HGETEX h EX 100 FIELDS 1 e;HGETEX h PXAT 1 FIELDS 1 e
HGETDEL h FIELDS 3 b c d;XADD x 1 f v;XADD x 2 f v;XADD x 3 f v;XGROUP CREATE x g 0;XREADGROUP GROUP g c STREAMS x >
XDELEX x IDS 1 1;XACKDEL x g IDS 1 2;XNACK x g FAIL IDS 1 3;XCFGSET x IDMP-MAXSIZE 5;XADD x IDMP p m * f v
XADD x IDMP p m * f v;XTRIM x MAXLEN 0 DELREF;SET a 1;BITOP DIFF s a s`.split(/[;\n]/)

  test('the commands added since Redis 7.0 cause the events of a peer that has them', async () => {
    const eventsOf = async to => {
      await talk(to, ['CONFIG SET notify-keyspace-events KAn'])
      const listener = await to.connect()
      await listener.send('PSUBSCRIBE', '*')
      const found = []
      for (const request of LATER_WRITES) {
        const [reply] = await talk(to, [request, 'PUBLISH end end'])
        const events = []
        while (events.at(-1) !== 'end') events.push(plain(await listener.next())[3])
        if (reply.kind !== 'error') found.push(`${request}: ${events}`)
      }
      return found
    }
    const ours = await eventsOf(server)
    expect(ours).toHaveLength(LATER_WRITES.length)
    expect(lacking(ours, await ofPeers(eventsOf))).toEqual([])
  })

  /** The fields of INFO in the notation of docs/absent.ts. */
  async function fieldsOf(to) {
    const lines = (await ask(to, 'INFO everything')).match(/^[^#\r\n][^\r\n]*/gm)
    return lines.flatMap(line => {
      const name = line
        .split(':')[0]
        .replace(/^(db|slave|master|listener|engine_|io_thread_)\d+/, '$1N')
        .replace(/^(cmdstat|errorstat|latency_percentiles_usec|dbN_distrib)_.*/, '$1_*')
      const hasParts = /^(dbN|slaveN|masterN|cmdstat_\*)$/.test(name)
      return [name, ...(hasParts ? line.match(/\w+(?==)/g).map(part => `${name}.${part}`) : [])]
    })
  }

  /** The fields of a primary with data, of its replica, and of that replica once it has lost its primary. */
  async function fieldsInRoles(primary) {
    await talk(primary, [
      'CONFIG SET repl-diskless-sync-delay 0 slowlog-log-slower-than 0 appendonly yes',
      'SET k v',
      'NOSUCH',
    ])
    const replica = await startServer(primary.maker, {
      args: ['--replicaof', '127.0.0.1', String(primary.port)],
    })
    await expect.poll(() => ask(replica, 'INFO replication')).toContain('master_link_status:up')
    const fields = [...(await fieldsOf(primary)), ...(await fieldsOf(replica))]
    await talk(primary, ['CONFIG SET requirepass p', 'AUTH p', 'CLIENT KILL TYPE replica'])
    await expect.poll(() => ask(replica, 'INFO replication')).toContain('master_link_status:down')
    fields.push(...(await fieldsOf(replica)))
    await talk(primary, ['AUTH p', ['CONFIG', 'SET', 'requirepass', '']])
    // These exist only during a transfer, which a look may miss; Redis 7.0 has them too.
    return fields.filter(name => !/^master_sync_(?!in_progress)/.test(name))
  }

  test('INFO of a server', async () => {
    const [theirs, ours] = await Promise.all([ofPeers(fieldsInRoles), fieldsInRoles(server)])
    expect(lacking(theirs, ours)).toEqual(listed(ABSENT_INFO))
  })

  test('INFO of a sentinel', async () => {
    const config = `sentinel monitor m 127.0.0.1 ${server.port} 2\n`
    const [ours, ...theirs] = await Promise.all(
      ['holdfast', ...oracles].map(async maker => fieldsOf(await startSentinel({ config }, maker))),
    )
    expect(lacking(lacking(theirs.flat(), ours), listed(ABSENT_INFO))).toEqual(listed(ABSENT_SENTINEL_INFO))
  })
})
