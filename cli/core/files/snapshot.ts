/** Gets a snapshot from a server, as a replica would. */
import { Crc64 } from '../../../shared/bytes/crc64.ts'
import type { Session } from '../connect/session.ts'
import { attempt, sentence } from '../errors/failure.ts'
import { Mistake } from '../errors/mistake.ts'
import { size, warn } from '../output/output.ts'
import { withProgress } from '../output/progress.ts'

export type Write = (bytes: Uint8Array) => void | Promise<void>

const CHECKSUM_BYTES = 8
const END_OF_FILE = 0xff

/**
 * Why a server would refuse a replica with this login, or null. The request is malformed, so that it starts
 * no snapshot. Rights are checked after the number of arguments, but only Redis 7 refuses a bad offset.
 * The connection is of no further use.
 */
export async function whyNoReplication(
  server: Pick<Session, 'errorOf'>,
  major: number,
): Promise<string | null> {
  const error = await attempt(server.errorOf('PSYNC', ...(major >= 7 ? ['?', 'none'] : [])))
  if (error instanceof Mistake) return 'it does not answer PSYNC'
  return error === null || /wrong number of arg|not an integer/.test(error)
    ? null
    : error.split(', with args')[0]!
}

/** After SYNC or PSYNC. Returns what was received, in words. */
export async function receiveSnapshot(session: Session, quiet: boolean, write: Write): Promise<string> {
  if (!quiet) warn(`Waiting for a snapshot of ${session.where} ...`)
  const { total, mark } = await readHeader(session)
  const snapshot = new Snapshot()
  await withProgress({ label: 'Receiving', total, quiet }, async advance => {
    for await (const bytes of total === null ? untilMark(session, mark) : counted(session, total)) {
      snapshot.add(bytes)
      await write(bytes)
      advance(snapshot.length)
    }
  })
  return `${size(snapshot.length)} from ${session.where}, ${snapshot.verify(session.where)}`
}

/** Older servers refuse some of this, and send a snapshot all the same. */
export async function announce(session: Session, wantsLog: boolean): Promise<void> {
  // Valkey writes its own format only for a replica that says it can read it.
  const info = await session.infoIfAllowed('server')
  const version = info.valkeyVersion
  if (version !== undefined) await session.call('REPLCONF', 'version', version)
  await session.call('REPLCONF', 'capa', 'eof')
  if (!wantsLog) await session.call('REPLCONF', 'rdb-only', '1')
  // Otherwise it would be taken for a Redis 7, which lacks some types.
  else if (info.isOurs)
    await session.call(
      'REPLCONF',
      'capa',
      'holdfast',
      ...['chunks', 'databases', 'rdb17'].flatMap(each => ['capa', each]),
    )
}

/** A snapshot has a length, or ends with a mark. Empty lines come while the server prepares it. */
async function readHeader(session: Session): Promise<{ total: number | null; mark: Buffer }> {
  let line = await session.line()
  while (line.length === 0 || line.latin1Slice().startsWith('+FULLRESYNC')) line = await session.line()
  const text = line.toString()
  if (/^\$EOF:.{40}$/.test(text)) return { total: null, mark: line.subarray('$EOF:'.length) }
  if (/^\$\d{1,15}$/.test(text)) return { total: Number(text.slice(1)), mark: line }
  const hint = text.includes('unknown command') ? ' "holdfast import" copies the data without one.' : ''
  throw new Mistake(sentence(`${session.where} sends no snapshot: ${text.slice(1, 1000)}`) + hint)
}

async function* counted(session: Session, total: number): AsyncGenerator<Buffer> {
  for (let left = total; left > 0;) {
    const bytes = await session.some(left)
    left -= bytes.length
    yield bytes
  }
}

async function* untilMark(session: Session, mark: Buffer): AsyncGenerator<Buffer> {
  for (let held = Buffer.alloc(0); ;) {
    const bytes = Buffer.concat([held, await session.some()])
    const found = bytes.indexOf(mark)
    const end = found >= 0 ? found : Math.max(0, bytes.length - mark.length)
    yield bytes.subarray(0, end)
    if (found >= 0) return session.putBack(bytes.subarray(found + mark.length))
    held = bytes.subarray(end)
  }
}

/** Sums up a snapshot as it passes. */
class Snapshot {
  length = 0
  private readonly crc = new Crc64()
  private head = ''
  /** The last opcode and the checksum, if the snapshot ends here; not yet in the sum. */
  private tail = Buffer.alloc(0)

  add(bytes: Buffer): void {
    this.length += bytes.length
    if (this.head.length < 'VALKEY'.length) this.head += bytes.subarray(0, 'VALKEY'.length).latin1Slice()
    const all = Buffer.concat([this.tail, bytes])
    const summed = Math.max(0, all.length - CHECKSUM_BYTES - 1)
    this.crc.update(all, 0, summed)
    this.tail = all.subarray(summed)
  }

  /** Returns how far it could be verified, in words. */
  verify(where: string): string {
    const { tail, crc } = this
    if (!/^(REDIS|VALKEY)/.test(this.head) || tail[0] !== END_OF_FILE) {
      throw new Mistake(`What ${where} sent is not a complete RDB file.`)
    }
    if (tail.subarray(1).every(byte => byte === 0)) return 'without a checksum (rdbchecksum is off)'
    crc.update(tail, 0, 1)
    if (crc.matches(tail, 1)) return 'checksum verified'
    throw new Mistake(`The snapshot from ${where} has a wrong checksum.`)
  }
}
