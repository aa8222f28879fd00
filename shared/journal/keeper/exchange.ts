/** One exchange between two copies of a journal, on a connection of its own. */
import type { Dial } from '../../ports/dial.ts'
import { type ClientLimits, RespClient } from '../../resp/client.ts'
import { knock } from '../../resp/knock.ts'
import { isError, type Reply } from '../../resp/reply.ts'
import { authRequest } from '../../resp/request.ts'
import type { Journal } from '../journal.ts'
import type { JournalPorts } from './ports.ts'

const ANSWER_MS = 5000
const LIMITS: ClientLimits = { replyBytes: 16 * 1024 * 1024, requests: 1 }

/** Its texts have one character per byte. */
export interface JournalPeer {
  readonly host: string
  readonly port: number
  /** Without a password, no AUTH is sent. */
  readonly login: readonly [user: string, password: string]
  /** Changes when it may have restarted. */
  readonly link: unknown
  /** Of its journal, as last overheard. */
  readonly digest?: string | undefined
  /** The words before a request. */
  readonly command: readonly string[]
}

/** Calls `done` later with null, or with the peer's error or the reason why it has not answered. */
export function exchange(
  journal: Journal,
  peer: JournalPeer,
  { network, timers }: JournalPorts,
  done: (failure: string | null) => void,
): void {
  const requests = journal.exchange()
  const late = (): void => end('no answer in time')
  let timer = timers.after(ANSWER_MS, late)
  const dial: Dial = {
    connect: (host, port, events) => network.dial({ host, port, source: '', tls: 'tls-replication' }, events),
  }
  const client = new RespClient(dial, peer.host, peer.port, LIMITS, {
    opened: logIn,
    closed: reason => end(reason ?? 'the connection was closed'),
  })

  function end(failure: string | null): void {
    timer.cancel()
    client.destroy()
    done(failure)
  }

  function ask(words: readonly string[], then: (reply: Reply) => void): void {
    timer.cancel()
    timer = timers.after(ANSWER_MS, late)
    client.ask(words.with(0, knock(words[0]!)), then)
  }

  function logIn(): void {
    if (peer.login[1] === '') return goOn('')
    // A peer without a password needs none.
    ask(authRequest(...peer.login), reply =>
      goOn(isError(reply) && reply.error.includes('without any password configured') ? '' : reply),
    )
  }

  function goOn(reply: Reply): void {
    if (isError(reply)) return end(reply.error)
    const request = requests.next(String(reply))
    if (request.done) end(null)
    else ask([...peer.command, request.value], goOn)
  }
}
