/**
 * The conversation that opens a link to a primary, up to its reply to PSYNC: what to send next after each
 * line received. Errors that Redis ignores are ignored here; everything else unexpected is reported.
 *
 * It cannot use `RespClient`: the primary sends bare newlines between replies, and after the last one the
 * connection carries a payload and the stream.
 */

import { NODE_USER } from '../../shared/acl/node-user.ts'
import { lowerCase } from '../../shared/bytes/ascii.ts'
import { latin1 } from '../../shared/bytes/text.ts'
import type { Log } from '../../shared/ports/log.ts'
import { type Lineage, lineageOf } from '../../shared/replication/lineage.ts'
import { knock } from '../../shared/resp/knock.ts'
import { authRequest, encodeRequest } from '../../shared/resp/request.ts'
import type { Branch } from '../log/ancestry.ts'
import type { Comparison } from './comparison.ts'

/**
 * Valkey chooses the format of a full sync by this version: it cannot send hashes with expiring fields to
 * older ones. Redis does not know REPLCONF version. Holdfast goes by `capa holdfast`, which the others
 * ignore.
 */
const ANNOUNCED_VERSION = '9.0.0'

/** Tells the primary which deployment and member this replica is; see server/deployment. */
export interface Introducer {
  /** The argument of REPLCONF DEPLOYMENT; null without a `deployment-id`. */
  introduction(): string | null
  answered(line: string): void
}

export interface HandshakeOptions {
  introducer?: Introducer | undefined
  user: string
  password: string
  /** The address that we announce; '' and 0 for none. */
  announceIp: string
  port: number
  /** The history to continue, as PSYNC's two arguments; `?` for none. */
  replid: string
  /** The first byte is 1. */
  offset: number
  comparison?: Comparison | undefined
  /** See `metadata-repair.ts`; null without a history to continue. */
  metadataDigest: string | null
  /** Whether the primary is handing over to us: PSYNC ... FAILOVER. */
  failover: boolean
  /**
   * Decides whether PSYNC may be sent to a primary with this description. null: the primary is not asked, and
   * anything is accepted.
   */
  accepts: ((primary: Lineage) => boolean) | null
}

/** The outcome of a line from the primary. */
export type Verdict =
  | { is: 'more'; send: Uint8Array | null }
  /** Continue; `replid` is the ID of the history, '' when the primary did not name one; `end` its offset. */
  | { is: 'continue'; replid: string; end?: number }
  /** A payload follows; `offset` is its position in the log. */
  | { is: 'full'; replid: string; offset: number }
  /** The primary was not accepted; PSYNC was not sent. */
  | { is: 'held' }
  /** Try again: `soon` if the primary may change its reply, `loading` if it is still loading its data. */
  | { is: 'failed'; reason: string; soon: boolean; loading?: true }

type Expected =
  | 'pong'
  | 'auth'
  | 'listening-port'
  | 'ip-address'
  | 'capa'
  | 'version'
  | 'deployment'
  | 'history'
  | 'info'
  | 'psync'

/** The longest INFO reply that is accepted, bytes. */
const INFO_MAX = 1024 * 1024

export class Handshake {
  private readonly options: HandshakeOptions
  private readonly logger: Log
  private expected: Expected[]
  /** The primary's description; null when it was not asked or did not give one. */
  described: Lineage | null
  /** The ID that PSYNC names; and the primary's branches, if our log is the beginning of its own. */
  asked: string
  branches: readonly Branch[] = []
  private bulkLeft: number
  private info: string
  /** The primary has answered PING without a login. */
  private isOpen = false

  constructor(options: HandshakeOptions, logger: Log) {
    this.options = options
    this.logger = logger
    this.expected = ['pong']
    this.described = null
    this.asked = options.replid
    this.bulkLeft = 0
    this.info = ''
  }

  /**
   * Returns the first requests. Before taking over, a replica identifies itself at once, because its primary
   * knows it and writes are paused meanwhile. PSYNC still comes later: Redis refuses it while replies are
   * pending.
   */
  start(): Uint8Array {
    const ping = encodeRequest([knock('PING')])
    if (!this.options.failover) return ping
    const words = this.introduction()
    this.expected.push(...words.map(([step]) => step))
    return Buffer.concat([ping, ...words.map(([, argv]) => encodeRequest(argv))])
  }

  /** How many bytes must be passed to `bulk` next, instead of lines. */
  get bulkWanted(): number {
    return this.bulkLeft
  }

  /** Takes up to `bulkWanted` bytes. */
  bulk(chunk: Uint8Array, at: number, n: number): Verdict {
    this.info += latin1(chunk, at, n)
    this.bulkLeft -= n
    if (this.bulkLeft > 0) return MORE
    const described = lineageOf(this.info)
    if (described.id !== '') this.described = described
    this.info = ''
    return this.next()
  }

  /** Takes a line, without its end. An empty line only shows that the primary is alive. */
  line(text: string): Verdict {
    if (text === '') return MORE
    const step = this.expected.shift()!
    if (step === 'psync') return this.psync(text)
    if (step === 'pong') return this.pong(text)
    if (step === 'info') return this.infoHeader(text)
    if (text[0] !== '-' && text[0] !== '+')
      return failed(`Unexpected reply to ${step} from master: ${shown(text)}`)
    if (step === 'history') return this.compare(text)
    if (step === 'deployment') return this.introduced(text)
    // An appliance without a password can follow a server that has none, and does not know the nodes' user.
    if (step === 'auth' && this.isOpen && this.options.user === NODE_USER) return this.next()
    if (step === 'auth' && text[0] === '-') return failed(`Unable to AUTH to MASTER: ${shown(text)}`)
    // Redis does not know REPLCONF version.
    if (step !== 'version' && text[0] === '-') {
      this.logger.notice(`(Non critical) Master does not understand REPLCONF ${step}: ${shown(text)}`)
    }
    return this.next()
  }

  private introduced(text: string): Verdict {
    if (text.startsWith('-NOMASTERLINK')) return this.psync(text)
    this.options.introducer!.answered(text)
    return this.next()
  }

  private compare(text: string): Verdict {
    const compared = this.options.comparison!.judge(text)
    if (compared === 'differs') {
      this.logger.warning(
        "Our log ends with other bytes than the master's has there: a data file was edited, or written by " +
          'another program.',
      )
      this.asked = '?'
    } else if (compared !== 'unknown') {
      this.branches = compared.branches
      this.asked = compared.branches[0]!.id
    }
    return this.next()
  }

  private infoHeader(text: string): Verdict {
    const length = /^\$(\d{1,8})$/.exec(text)
    // A primary that does not describe itself may still be followed, whatever it replies.
    if (length === null) return this.next()
    if (Number(length[1]) > INFO_MAX) return failed(`Unexpected reply to info from master: ${shown(text)}`)
    this.bulkLeft = Number(length[1]) + CRLF
    return MORE
  }

  /** PSYNC is next when all earlier requests have been answered. */
  private next(): Verdict {
    if (this.expected.length > 0) return MORE
    if (this.described !== null && this.options.accepts?.(this.described) === false) return { is: 'held' }
    this.expected.push('psync')
    return { is: 'more', send: this.askPsync() }
  }

  private pong(text: string): Verdict {
    if (text.startsWith('-LOADING')) return { ...pongError(text), loading: true }
    const needsPassword = /^-(NOAUTH|NOPERM|ERR operation not permitted)/.test(text)
    if (text[0] !== '+' && !needsPassword) return pongError(text)
    this.isOpen = !needsPassword
    this.logger.notice('Master replied to PING, replication can continue...')
    if (this.options.failover) return MORE
    const words = this.introduction()
    this.expected = words.map(([step]) => step)
    return { is: 'more', send: Buffer.concat(words.map(([, argv]) => encodeRequest(argv))) }
  }

  /** The requests between PING and PSYNC, each with the kind of its reply. */
  private introduction(): [Expected, string[]][] {
    const { options } = this
    const words: [Expected, string[]][] = []
    if (options.password !== '') words.push(['auth', authRequest(options.user, options.password)])
    words.push(['listening-port', ['REPLCONF', 'listening-port', String(options.port)]])
    if (options.announceIp !== '') words.push(['ip-address', ['REPLCONF', 'ip-address', options.announceIp]])
    // Only a primary of 0.7.0 needs chunks, parts, knock, reads, databases and rdb17 beside holdfast.
    const capabilities = 'eof psync2 holdfast quorum chunks parts knock end reads databases rdb17'.split(' ')
    if (options.metadataDigest !== null) capabilities.push(`metadata-${options.metadataDigest}`)
    words.push(['capa', ['REPLCONF', ...capabilities.flatMap(each => ['capa', each])]])
    words.push(['version', ['REPLCONF', 'version', ANNOUNCED_VERSION]])
    const introduction = options.introducer?.introduction()
    if (introduction) words.push(['deployment', ['REPLCONF', 'deployment', introduction]])
    if (options.comparison) words.push(['history', ['REPLCONF', 'history', options.comparison.range]])
    if (options.accepts !== null) words.push(['info', ['INFO']])
    return words
  }

  private askPsync(): Uint8Array {
    const { failover } = this.options
    const replid = this.asked
    const offset = replid === '?' ? -1 : this.options.offset
    if (replid === '?') this.logger.notice('Partial resynchronization not possible (no cached master)')
    else this.logger.notice(`Trying a partial resynchronization (request ${replid}:${offset}).`)
    return encodeRequest(['PSYNC', replid, String(offset), ...(failover ? ['FAILOVER'] : [])])
  }

  private psync(text: string): Verdict {
    const full = /^\+FULLRESYNC ([0-9a-f]{40}) (\d{1,16})$/i.exec(text)
    if (full !== null) return { is: 'full', replid: lowerCase(full[1]!), offset: Number(full[2]) }
    const more = /^\+CONTINUE(?: +([0-9a-f]{40})(?: (\d{1,16}))?)?$/i.exec(text)
    if (more !== null)
      return { is: 'continue', replid: lowerCase(more[1] ?? ''), ...(more[2] && { end: Number(more[2]) }) }
    if (/^-(NOMASTERLINK|LOADING)/.test(text)) {
      const reason = `Master is currently unable to PSYNC but should be in the future: ${shown(text)}`
      const failure: Failed = { is: 'failed', reason, soon: true }
      return text.startsWith('-LOADING') ? { ...failure, loading: true } : failure
    }
    const hint = /^-(ERR unknown command|NOPERM)/.test(text)
      ? '. "holdfast import" copies data without it'
      : ''
    if (text[0] === '-')
      return failed(`Master does not support PSYNC or is in error state (reply: ${shown(text)})${hint}`)
    return failed(`Unexpected reply to PSYNC from master: ${shown(text)}`)
  }
}

const MORE: Verdict = { is: 'more', send: null }
const CRLF = 2

type Failed = Extract<Verdict, { is: 'failed' }>

function pongError(text: string): Failed {
  return failed(`Error reply to PING from master: '${shown(text)}'`)
}

function failed(reason: string): Failed {
  return { is: 'failed', reason, soon: false }
}

/** Text from another server, made safe for a log line. */
export function shown(text: string): string {
  return text.slice(0, 128).replace(/[^\x20-\x7e]/g, '?')
}
