/**
 * nodes.conf, whose lines are also the reply to CLUSTER NODES:
 *
 *   id ip:port@bus[,hostname[,name=value...]] flags primary|- ping pong epoch link slots...
 *   vars currentEpoch n lastVoteEpoch n [unclaimed slot,...] [registers text] [checksum stamp]
 *
 * It reads what Redis since 3.0 and Valkey write, and writes what Redis 7.2 does, which all later versions of
 * both can read. Departs from them: an unknown `name=value` is skipped.
 */
import { lowerCase, wordsOf } from '../../shared/bytes/ascii.ts'
import { SLOT_COUNT } from '../../shared/bytes/key-slot.ts'
import { plainText, unreadableText } from '../../shared/config/edited-text.ts'
import { NodeFlag } from './cluster-node.ts'
import { BUS_PORT_OFFSET, isAddress, isHostname, isHumanName, isNodeId } from './names.ts'

/** The first and the last slot. */
type SlotRange = readonly [number, number]

export interface NodeLine {
  readonly id: string
  readonly ip: string
  readonly tcpPort: number
  readonly tlsPort: number
  readonly busPort: number
  readonly hostname: string
  readonly humanName: string
  /** '' in the files of Redis 7.0 and before. */
  readonly shardId: string
  readonly flags: number
  readonly primary: string | null
  /** Wall-clock ms; 0 for none. */
  readonly pingSent: number
  readonly pongReceived: number
  readonly configEpoch: bigint
  readonly isConnected: boolean
  readonly slots: readonly SlotRange[]
  /** Slots that are moving, each with the ID of the node at the other end. */
  readonly migrating: readonly (readonly [number, string])[]
  readonly importing: readonly (readonly [number, string])[]
}

export interface NodesFile {
  readonly nodes: readonly NodeLine[]
  readonly currentEpoch: bigint
  readonly lastVoteEpoch: bigint
  /** Slots that their owners no longer claim. Redis and Valkey skip this variable, and the next. */
  readonly unclaimed: readonly number[]
  /** See `core/ownership/registers.ts`; null while Redis's rule decides. */
  readonly registers: string | null
}

/** Its message says what is wrong with the file, and where. */
export class CorruptNodesFile extends Error {}

const FLAG_NAMES: readonly (readonly [string, number])[] = [
  ['myself', NodeFlag.myself],
  ['master', NodeFlag.primary],
  ['slave', NodeFlag.replica],
  ['fail?', NodeFlag.pfail],
  ['fail', NodeFlag.fail],
  ['handshake', NodeFlag.handshake],
  ['noaddr', NodeFlag.noAddress],
  ['nofailover', NodeFlag.noFailover],
]
const FLAGS = new Map([
  ...FLAG_NAMES,
  ['primary', NodeFlag.primary],
  ['replica', NodeFlag.replica],
  ['noflags', 0],
])

/** A line of CLUSTER NODES, for a client with or without TLS. */
export function formatNode(node: NodeLine, tls: boolean): string {
  return formatLine(node, tls, node.hostname === '' ? [] : [node.hostname])
}

/** `tls`: whether the bus has TLS, which decides which of the two ports is in the address. */
export function formatNodesFile(file: NodesFile, tls: boolean): string {
  const { nodes, currentEpoch, lastVoteEpoch, unclaimed, registers } = file
  const more =
    (unclaimed.length === 0 ? '' : ` unclaimed ${unclaimed}`) +
    (registers === null ? '' : ` registers ${registers}`)
  const lines = nodes.map(node =>
    formatLine(node, tls, [
      node.hostname,
      ...(node.humanName === '' ? [] : [`nodename=${node.humanName}`]),
      tls ? `tcp-port=${node.tcpPort}` : `tls-port=${node.tlsPort}`,
      `shard-id=${node.shardId}`,
    ]),
  )
  return `${lines.join('\n')}\nvars currentEpoch ${currentEpoch} lastVoteEpoch ${lastVoteEpoch}${more}\n`
}

function formatLine(node: NodeLine, tls: boolean, afterAddress: string[]): string {
  const flags = FLAG_NAMES.filter(([, bit]) => (node.flags & bit) !== 0).map(([name]) => name)
  return [
    node.id,
    [`${node.ip}:${tls ? node.tlsPort : node.tcpPort}@${node.busPort}`, ...afterAddress].join(','),
    flags.join(',') || 'noflags',
    node.primary ?? '-',
    node.pingSent,
    node.pongReceived,
    node.configEpoch,
    node.isConnected ? 'connected' : 'disconnected',
    ...node.slots.map(([first, last]) => (first === last ? first : `${first}-${last}`)),
    ...node.migrating.map(([slot, id]) => `[${slot}->-${id}]`),
    ...node.importing.map(([slot, id]) => `[${slot}-<-${id}]`),
  ].join(' ')
}

/** No word that a server writes begins with `#`. */
const COMMENT = /(^|[ \t])#.*/s

/**
 * Null for a blank text. `text` is Latin-1; `tls` as for `formatNodesFile`.
 * @throws CorruptNodesFile
 */
export function parseNodesFile(text: string, tls: boolean): NodesFile | null {
  const file = {
    nodes: [] as NodeLine[],
    currentEpoch: 0n,
    lastVoteEpoch: 0n,
    unclaimed: [] as number[],
    registers: null as string | null,
  }
  const unreadable = unreadableText(text)
  if (unreadable !== null) throw new CorruptNodesFile(unreadable)
  const lines = plainText(text)
    .split('\n')
    .map(line => wordsOf(line.replace(COMMENT, '')))
  if (lines.every(words => words.length === 0)) return null
  const ids = new Set<string>()
  lines.forEach((words, index) => {
    try {
      if (lowerCase(words[0] ?? '') === 'vars') {
        for (let i = 1; i < words.length; i += 2) {
          const name = words[i]
          if (name === 'currentEpoch' || name === 'lastVoteEpoch') file[name] = parseEpoch(words[i + 1] ?? '')
          else if (name === 'unclaimed') file.unclaimed = (words[i + 1] ?? '').split(',').map(parseSlot)
          else if (name === 'registers') file.registers = words[i + 1] ?? ''
        }
      } else if (words.length > 0) {
        const node = parseLine(words, tls)
        check(!ids.has(node.id), 'a second line for the node', node.id)
        ids.add(node.id)
        file.nodes.push(node)
      }
    } catch (error) {
      if (error instanceof CorruptNodesFile) error.message = `line ${index + 1} has ${error.message}`
      throw error
    }
  })
  const own = file.nodes.filter(({ flags }) => (flags & NodeFlag.myself) !== 0).length
  if (own !== 1) throw new CorruptNodesFile(`${own} lines have the flag "myself", instead of one`)
  return file
}

function check(holds: boolean, fault: string, text: string): void {
  if (!holds) throw new CorruptNodesFile(`${fault}: "${text.slice(0, 80).replace(/[^ -~]/g, '?')}"`)
}

type Fields = [string, string, string, string, string, string, string, string, ...string[]]

function parseLine(words: string[], tls: boolean): NodeLine {
  check(words.length >= 8, 'fewer than 8 fields', words.join(' '))
  const [id, address, flags, primary, ping, pong, epoch, link, ...slots] = words as Fields
  const moving = (arrow: string): [number, string][] =>
    slots.flatMap(word => {
      const [slot, other] = word.slice(1, -1).split(arrow)
      return other === undefined ? [] : [[parseSlot(slot!), parseId(other)]]
    })
  return {
    id: parseId(id),
    ...parseAddress(address, tls),
    flags: flags.split(',').reduce((bits, name) => bits | parseFlag(name), 0),
    primary: primary === '-' ? null : parseId(primary),
    pingSent: Number(ping) || 0,
    pongReceived: Number(pong) || 0,
    configEpoch: parseEpoch(epoch),
    isConnected: link === 'connected',
    slots: slots.filter(word => !/^\[.*-[<>]-.*\]$/.test(word)).map(parseRange),
    migrating: moving('->-'),
    importing: moving('-<-'),
  }
}

type Address = Pick<NodeLine, 'ip' | 'tcpPort' | 'tlsPort' | 'busPort' | 'hostname' | 'humanName' | 'shardId'>

function parseAddress(word: string, tls: boolean): Address {
  const [place, hostname = '', ...pairs] = word.split(',')
  const match = /^(.*):(\d+)(?:@(\d+))?$/.exec(place!)
  check(match !== null && isAddress(match[1]!), 'an invalid address', place!)
  check(isHostname(hostname), 'an invalid host name', hostname)
  const [, ip, port, busPort] = match!
  const aux = new Map(pairs.map(pair => pair.split('=') as [string, string | undefined]))
  const [tcpPort, tlsPort, shardId] = ['tcp-port', 'tls-port', 'shard-id'].map(name => aux.get(name))
  // The port in the address is the one that no pair names.
  const isTls = (tcpPort === undefined) === (tlsPort === undefined) ? tls : tlsPort === undefined
  const humanName = aux.get('nodename') ?? ''
  return {
    ip: ip!,
    tcpPort: parsePort(tcpPort ?? (isTls ? '0' : port!)),
    tlsPort: parsePort(tlsPort ?? (isTls ? port! : '0')),
    busPort: parsePort(busPort ?? String(Number(port) + BUS_PORT_OFFSET)),
    hostname,
    humanName: isHumanName(humanName) ? humanName : '',
    shardId: shardId === undefined ? '' : parseId(shardId),
  }
}

function parseId(word: string): string {
  check(isNodeId(word), 'an invalid ID', word)
  return word
}

function parseFlag(name: string): number {
  check(FLAGS.has(name), 'an unknown flag', name)
  return FLAGS.get(name)!
}

function parsePort(word: string): number {
  check(/^\d+$/.test(word) && Number(word) <= 65535, 'an invalid port', word)
  return Number(word)
}

function parseEpoch(word: string): bigint {
  check(/^\d{1,19}$/.test(word), 'an invalid epoch', word)
  return BigInt(word)
}

function parseSlot(word: string): number {
  check(/^\d+$/.test(word) && Number(word) < SLOT_COUNT, 'an invalid slot', word)
  return Number(word)
}

function parseRange(word: string): SlotRange {
  const [first, last = first, ...more] = word.split('-').map(parseSlot)
  check(more.length === 0 && first! <= last!, 'an invalid range of slots', word)
  return [first!, last!]
}
