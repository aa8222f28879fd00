/**
 * Describes a connection in the format of CLIENT LIST, CLIENT INFO and the log: Redis 7.2's fields in their
 * order, and, in their places, those that 7.4 (`watch`) and Valkey 8 (`capa` if there is any, `tot-net-in`
 * and the following) added. Departs from Redis in the sizes, which are those of our buffers: replies share
 * one buffer of the process, so `rbs` and `rbp` describe the bytes that other connections queued for this
 * one; what the kernel has not accepted counts as one list node (`oll`, `omem`).
 */
import { type Client, clientState, WAITING } from './client.ts'

/** Approximate size of a connection's own objects in bytes: the constant part of `tot-mem`. */
const CLIENT_COST = 1024
/** Bytes shown of a name that a client chose, so that a list of all clients fits into one string. */
const NAME_SHOWN = 8192

/**
 * `now` in wall-clock ms; `argvBytes`: size of the running command's arguments, zero except for the current
 * client.
 */
export function describeClient(client: Client, now: number, argvBytes: number): string {
  const { queue } = client
  const queued = queuedBytes(client)
  const held = client.parser.heldCapacity()
  const kept = client.parser.kept()
  const pending = client.transport.pending()
  const able = capabilities(client)
  const { commands = 0, bytesIn = 0, bytesOut = 0 } = client.link?.overhead ?? {}
  return (
    `id=${client.id} addr=${client.addr} laddr=${client.shownLaddr} fd=${client.fd}` +
    ` name=${client.name.slice(0, NAME_SHOWN)} age=${seconds(now - client.createdAt)}` +
    ` idle=${seconds(now - client.lastInteraction)} flags=${clientFlags(client)}` +
    (able === '' ? '' : ` capa=${able}`) +
    ` db=${client.db} sub=${client.channels?.size ?? 0} psub=${client.patterns?.size ?? 0}` +
    ` ssub=${client.shardChannels?.size ?? 0} multi=${queue?.length ?? -1}` +
    ` watch=${client.watched?.length ?? 0} qbuf=${kept} qbuf-free=${Math.max(0, held - kept)}` +
    ` argv-mem=${argvBytes} multi-mem=${queued} rbs=${client.out.length} rbp=${client.out.length}` +
    ` obl=${client.outLength} oll=${pending > 0 ? 1 : 0} omem=${pending}` +
    ` tot-mem=${clientMemory(client) + argvBytes} events=${pending > 0 ? 'rw' : 'r'}` +
    ` cmd=${client.lastCommand?.name ?? 'NULL'} user=${client.user}` +
    ` redir=${client.tracking?.redirect ?? -1} resp=${client.resp3 ? 3 : 2}` +
    ` lib-name=${client.libName.slice(0, NAME_SHOWN)} lib-ver=${client.libVersion.slice(0, NAME_SHOWN)}` +
    ` tot-net-in=${client.bytesIn - bytesIn} tot-net-out=${Math.max(0, client.bytesOut - bytesOut)}` +
    ` tot-cmds=${client.commandsRun - commands}`
  )
}

/** Size of the arguments queued by MULTI, in bytes. */
function queuedBytes({ queue }: Client): number {
  let bytes = 0
  for (const { args } of queue ?? []) for (let i = 0; i < args.argc; i++) bytes += args.len[i]!
  return bytes
}

/**
 * Memory of a connection in bytes: its own objects, its requests, unsent replies, and what it listens to. The
 * rest of the buffer of an incomplete request has not been written to, and takes no memory yet.
 */
export function clientMemory(client: Client): number {
  const { parser } = client
  const buffers =
    (parser.heldBytes() || parser.heldCapacity()) + client.out.length + client.transport.pending()
  return CLIENT_COST + buffers + queuedBytes(client) + client.keptBytes
}

function seconds(ms: number): number {
  return Math.max(0, Math.floor(ms / 1000))
}

const LETTERS: readonly (readonly [bit: number, letter: string])[] = [
  [clientState.replica, 'S'],
  [clientState.monitor, 'O'],
  [clientState.master, 'M'],
  [clientState.subscribed, 'P'],
  [clientState.multi, 'x'],
  [WAITING, 'b'],
  [clientState.tracking, 't'],
  [clientState.dirtyCas, 'd'],
  [clientState.closeAfterReply, 'c'],
  [clientState.closed, 'A'],
]

/** All letters that `clientFlags` may return. */
export const FLAG_LETTERS: string = `${LETTERS.map(([, letter]) => letter).join('')}RBUreTIN`

/** All letters that `capabilities` may return. */
export const CAPABILITIES = 'r'

/** The capabilities of the client's program (CLIENT CAPA), one letter each. */
export function capabilities(client: Client): string {
  return client.has(clientState.redirects) ? 'r' : ''
}

/** The kind and state of a connection, one letter each; `N` for none. */
export function clientFlags(client: Client): string {
  let letters = ''
  for (const [bit, letter] of LETTERS) if (client.has(bit)) letters += letter
  if (client.has(clientState.monitor)) letters = letters.replace('S', '')
  if (client.tracking?.broken) letters = letters.replace('t', 'tR')
  if (client.tracking?.broadcast) letters = letters.replace(/tR?/, '$&B')
  if (client.unixSocket) letters += 'U'
  if (client.has(clientState.readsReplica)) letters += 'r'
  if (client.has(clientState.noEvict)) letters += 'e'
  if (client.has(clientState.noTouch)) letters += 'T'
  if (client.has(clientState.importSource)) letters += 'I'
  return letters === '' ? 'N' : letters
}
