/** Asks a sentinel what it knows about a primary, for `holdfast status` and for another sentinel's page. */
import { type Fields, parseInfo, parsePairs, parseRows } from '../health/fields.ts'
import type { View } from '../health/observation.ts'
import { readRecord } from '../replication/deployment.ts'

/** Resolves to an Error that has the text of an error reply, and rejects if no reply comes. */
type Ask = (...words: string[]) => Promise<unknown>

const fieldsIn = (reply: unknown): Fields => (typeof reply === 'string' ? parseInfo(reply) : {})

export async function viewOf(name: string, ask: Ask): Promise<View> {
  const [primary, replicas, sentinels, quorum, info, health] = await Promise.all([
    ...['MASTER', 'SLAVES', 'SENTINELS', 'CKQUORUM'].map(what => ask('SENTINEL', what, name)),
    // The users of applications may often run only the commands above.
    ask('INFO').catch(() => null),
    ask('INFO', 'health').catch(() => null),
  ])
  for (const reply of [primary, replicas, sentinels]) if (reply instanceof Error) throw reply
  return {
    info: { ...fieldsIn(info), ...fieldsIn(health) },
    primary: parsePairs(primary),
    replicas: parseRows(replicas),
    sentinels: parseRows(sentinels),
    noQuorum: (quorum instanceof Error && /NOQUORUM.*/.exec(quorum.message)?.[0]) || null,
    ...(parsePairs(primary)['deployment-id'] && (await membersOf(name, ask))),
  }
}

/** The user may lack the right to ask these. */
async function membersOf(name: string, ask: Ask): Promise<Partial<View>> {
  const [id, record, proxies] = await Promise.all(
    [['MYID'], ['DEPLOYMENT', name], ['PROXIES', name]].map(words => ask('SENTINEL', ...words)),
  )
  return {
    id: typeof id === 'string' ? id : undefined,
    record: typeof record === 'string' ? readRecord(record) : null,
    proxies: Array.isArray(proxies) ? parseRows(proxies) : undefined,
  }
}
