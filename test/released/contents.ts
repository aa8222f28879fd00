/* What a process holds, by commands that every release answers alike. */
import { createHash } from 'node:crypto'
import { fieldsOf } from './tree.ts'

/** Short values stay readable in contents.json. */
function brief(value) {
  const text = JSON.stringify(value)
  return text.length <= 200 ? text : `sha1:${createHash('sha1').update(text).digest('hex')}`
}

const pick = (fields, ...names) => Object.fromEntries(names.map(name => [name, fields[name]]))

/** Those of `changesOfValues`, and some more. */
const ITEMS = Array.from({ length: 30 }, (_, n) => `item${n}`)

const VALUES = {
  string: (ask, key) => ask('GET', key),
  list: (ask, key) => ask('LRANGE', key, 0, -1),
  set: async (ask, key) => {
    const names = (await ask('SMEMBERS', key)).sort()
    const expiries = await ask('SPEXPIRETIME', key, 'MEMBERS', names.length, ...names).catch(() => [])
    return expiries.some(expiry => expiry > 0) ? [names, expiries] : names
  },
  zset: (ask, key) => ask('ZRANGE', key, 0, -1, 'WITHSCORES'),
  hash: async (ask, key) => {
    const names = (await ask('HKEYS', key)).sort()
    const expiries = await ask('HPEXPIRETIME', key, 'FIELDS', names.length, ...names)
    return [names, await ask('HMGET', key, ...names), expiries]
  },
  stream: async (ask, key) => {
    const about = fieldsOf(await ask('XINFO', 'STREAM', key))
    const groups = []
    for (const group of (await ask('XINFO', 'GROUPS', key)).map(fieldsOf)) {
      const pending = await ask('XPENDING', key, group.name, '-', '+', 100)
      groups.push(
        Object.values(pick(group, 'name', 'consumers', 'last-delivered-id', 'entries-read')),
        pending.map(([id, consumer, _idle, deliveries]) => [id, consumer, deliveries]),
      )
    }
    const counters = pick(about, 'last-generated-id', 'max-deleted-entry-id', 'entries-added')
    return [await ask('XRANGE', key, '-', '+'), Object.values(counters), groups]
  },
  'ReJSON-RL': (ask, key) => ask('JSON.GET', key),
  'MBbloom--': async (ask, key) => [await ask('BF.CARD', key), await ask('BF.MEXISTS', key, ...ITEMS)],
  MBbloomCF: (ask, key) => ask('CF.MEXISTS', key, ...ITEMS),
  'CMSk-TYPE': (ask, key) => ask('CMS.QUERY', key, ...ITEMS),
  'TopK-TYPE': (ask, key) => ask('TOPK.LIST', key, 'WITHCOUNT'),
  'TDIS-TYPE': (ask, key) => ask('TDIGEST.BYRANK', key, 0, 5, 19),
  'TSDB-TYPE': (ask, key) => ask('TS.RANGE', key, '-', '+'),
  array: (ask, key) => ask('ARSCAN', key, 0, 2 ** 40),
  vectorset: async (ask, key) => {
    const found = []
    for (const name of await ask('VRANGE', key, '-', '+'))
      found.push([name, (await ask('VEMB', key, name)).map(n => Number(n).toFixed(2))])
    return found
  },
}

/** Every key with its type, expiry and value, the libraries of functions, and the search indexes. */
export async function dataOf(ask) {
  const found = {}
  for (const db of (await ask('INFO keyspace')).match(/(?<=^db)\d+/gm) ?? []) {
    await ask('SELECT', db)
    for (const name of (await ask('KEYS *')).sort()) {
      const key = Buffer.from(name, 'latin1')
      const type = await ask('TYPE', key)
      found[`${db} ${name}`] =
        `${type} ${await ask('PEXPIRETIME', key)} ${brief(await VALUES[type](ask, key))}`
      if ((await ask('BLESS', 'GET', key).catch(() => [])).length > 0) found[`${db} ${name}`] += ' blessed'
    }
  }
  for (const library of (await ask('FUNCTION LIST WITHCODE').catch(() => [])).map(fieldsOf)) {
    found[`library ${library.library_name}`] = library.library_code
  }
  for (const index of await ask('FT._LIST').catch(() => []))
    found[`index ${index}`] = brief(await ask('FT.SEARCH', index, '*', 'NOCONTENT', 'LIMIT', 0, 0))
  return found
}

/** Without the flag `sanitize-payload`, a default that the first release does not list. */
export async function usersOf(ask) {
  return (await ask('ACL LIST')).map(line => line.replace(' sanitize-payload', ''))
}

export async function settingsOf(ask, names) {
  return pick(fieldsOf(await ask('CONFIG', 'GET', ...names)), ...names)
}

/** A server's place in its sync set. */
export async function membershipOf(ask) {
  return (await ask('INFO quorum')).match(/^quorum_(mode|state|member_id|generation|intact|members):.*/gm)
}

/** What a sentinel was told and has learned about the master `m`. */
export async function memoryOf(ask) {
  const ports = async what => (await ask('SENTINEL', what, 'm')).map(each => fieldsOf(each).port).sort()
  const master = fieldsOf(await ask('SENTINEL MASTER m'))
  return {
    id: await ask('SENTINEL MYID'),
    ...pick(
      master,
      'ip',
      'port',
      'config-epoch',
      'quorum',
      'down-after-milliseconds',
      'failover-timeout',
      'parallel-syncs',
    ),
    replicas: await ports('REPLICAS'),
    sentinels: await ports('SENTINELS'),
    ...pick(
      fieldsOf(await ask('SENTINEL CONFIG GET *')),
      'resolve-hostnames',
      'sentinel-pass',
      'announce-ip',
    ),
  }
}
