/**
 * What the sentinels of the source say. Each is asked on a connection of its own, so that a silent one delays
 * no other, and the latest epoch counts. One address leads to all of them.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { addressIn, hasFlag, parsePairs, parseRows } from '../../../shared/health/fields.ts'
import type { Answer, Peer } from '../../../shared/io/net/conversation.ts'
import { type Contact, contact } from '../contact.ts'
import { samePeer } from '../find-primary.ts'
import type { Hello } from './hellos.ts'
import type { Source } from './source.ts'

/** A sentinel takes two steps of about 100 ms from the start of a failover to the promotion. */
const ASK_MS = 40
const RETRY_MS = 1000
const FRESH_MS = 5000
const ROUNDS_PER_LISTING = 25

interface View {
  readonly primary: Peer
  readonly epoch: number
  /** A failover has begun, and a write to this primary might not reach the next. */
  readonly isLeaving: boolean
}

interface Word extends View {
  readonly id: string
  /** The number of sentinels, as this one counts. */
  readonly size: number
  readonly at: number
}

/** Without a password of their own, they get that of the servers only if they demand one. */
async function openSentinel(source: Source, peer: Peer): Promise<Contact> {
  const open = async (password: string): Promise<Contact> => {
    using unchecked = new DisposableStack()
    const sentinel = unchecked.use(await contact({ ...source, password }, 'sentinel', peer))
    await sentinel.ask('SENTINEL', 'MASTERS')
    unchecked.move()
    return sentinel
  }
  return await open(source.sentinelPassword).catch((error: Error) => {
    if (source.sentinelPassword !== '' || !error.message.includes('NOAUTH')) throw error
    return open(source.password)
  })
}

/** Whether `follow.host` is a sentinel. Rejects if that cannot be told yet. */
export async function isSentinel(source: Source): Promise<boolean> {
  try {
    using _ = await openSentinel(source, source)
    return true
  } catch (error) {
    const { message } = error as Error
    if (/: ERR (?!max number|invalid password)/.test(message)) return false
    if (!/WRONGPASS|invalid password|NOAUTH/.test(message)) throw error
    using server = await contact(source, 'server', source).catch((refusal: Error) => {
      throw new Error(`${refusal.message} (see follow.existingSecret, and follow.sentinelSecretKey)`)
    })
    const refusal = await server.ask('SENTINEL', 'MASTERS').then(() => message, String)
    if (refusal.includes('unknown command')) return false
    throw error
  }
}

export class OldSentinels implements Disposable {
  /** That of the primary; '' until it is known. */
  name: string
  /** By their IDs; '' stands for `follow.host`, which may lead to any. */
  readonly known: Map<string, Peer> = new Map()
  /** Null until one has been heard. */
  view: View | null = null
  /** As they were last listed. */
  replicas: readonly Peer[] = []
  private readonly words = new Map<string, Word>()
  private readonly source: Source
  private readonly changed: () => void
  private readonly report: (problem: string) => void

  constructor(source: Source, changed: () => void, report: (problem: string) => void) {
    this.name = source.primaryName
    this.source = source
    this.changed = changed
    this.report = report
  }

  meet(id: string, { host, port }: Peer): void {
    const peer = { host, port }
    if (this.known.has(id) && samePeer(this.known.get(id)!, peer)) return
    this.known.set(id, peer)
    void this.watch(id, peer)
  }

  hear({ id, sentinel, name, primary, epoch }: Hello): void {
    this.name ||= name
    if (name !== this.name) return
    this.meet(id, sentinel)
    this.note(`hello ${id}`, { id, primary, epoch, isLeaving: false, size: Number.POSITIVE_INFINITY })
  }

  private async watch(id: string, peer: Peer): Promise<void> {
    while (this.known.get(id) === peer) {
      try {
        using sentinel = await openSentinel(this.source, peer)
        // Redis has this command since 6.2.
        const own = String(await sentinel.ask('SENTINEL', 'MYID').catch(() => id))
        if (id !== '' && own !== id) throw new Error(`${peer.host}:${peer.port} is another one by now`)
        this.name ||= await onlyName(sentinel)
        for (let round = 0; this.known.get(id) === peer; round++) {
          if (round % ROUNDS_PER_LISTING === 0) await this.list(sentinel, own)
          await this.ask(sentinel, own)
          await sleep(ASK_MS)
        }
      } catch (error) {
        const risk = 'while none answers, a failover is noticed late and may lose writes'
        this.report(`No word from a sentinel of the source (${risk}): ${(error as Error).message}`)
        await sleep(RETRY_MS, undefined, { ref: false })
      }
    }
  }

  private async list(sentinel: Contact, id: string): Promise<void> {
    const rows = parseRows(await sentinel.ask('SENTINEL', 'SENTINELS', this.name))
    this.replicas = parseRows(await sentinel.ask('SENTINEL', 'SLAVES', this.name)).map(addressIn)
    if (this.known.size === 0) return
    for (const row of rows) if (row.runid && row.runid !== id) this.meet(row.runid, addressIn(row))
  }

  /** From the promotion to the end of a failover, only the first reply has the new primary. */
  private async ask(sentinel: Contact, id: string): Promise<void> {
    const [host, port] = (await sentinel.ask('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', this.name)) as Answer[]
    const row = parsePairs(await sentinel.ask('SENTINEL', 'MASTER', this.name))
    const isFailingOver = hasFlag(row, 'failover_in_progress')
    const primary = isFailingOver ? { host: String(host), port: Number(port) } : addressIn(row)
    const isLeaving = isFailingOver && samePeer(primary, addressIn(row))
    const size = Number(row['num-other-sentinels']) + 1
    this.note(id, { id, primary, epoch: Number(row['config-epoch']), isLeaving, size })
  }

  private note(key: string, word: Omit<Word, 'at'>): void {
    const { view, words } = this
    const now = performance.now()
    words.set(key, { ...word, at: now })
    const fresh = [...words.values()].filter(({ at }) => now - at < FRESH_MS)
    const epoch = Math.max(...fresh.map(each => each.epoch))
    // Epochs fall only when sentinels lose their state; a minority has rather missed a failover.
    if (view !== null && epoch < view.epoch && 2 * new Set(fresh.map(({ id }) => id)).size <= word.size)
      return
    const latest = fresh.filter(each => each.epoch === epoch)
    const { primary } =
      latest.find(each => view !== null && samePeer(each.primary, view.primary)) ?? latest[0]!
    this.view = { primary, epoch, isLeaving: latest.some(each => each.isLeaving) }
    this.changed()
  }

  [Symbol.dispose](): void {
    this.known.clear()
  }
}

async function onlyName(sentinel: Contact): Promise<string> {
  const names = parseRows(await sentinel.ask('SENTINEL', 'MASTERS')).map(({ name }) => name!)
  if (names.length === 1) return names[0]!
  const which = names.length === 0 ? 'no primary' : `${names.join(', ')}: set follow.primaryName to one`
  throw new Error(`${sentinel.host}:${sentinel.port} monitors ${which}`)
}
