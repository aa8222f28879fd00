/**
 * A client of this process without a socket: it sends commands and reads their replies like any other, so an
 * action of the control plane does exactly what the command does, with its checks and its error texts.
 */
import RedisParser from 'redis-parser'
import { NullTransport } from '../client/null-transport.ts'
import type { Answer } from '../io/net/conversation.ts'
import type { InternalClient } from './internal-client.ts'
import { ProblemError } from './problem.ts'

/**
 * If a command has to wait longer than this (for example for the end of a pause), its reply would be too late
 * for the request.
 */
const PATIENCE_MS = 10_000

/** Sends one command; an error reply rejects as a problem with the same text. */
export function runCommand(internalClient: InternalClient, ...words: string[]): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const parser = new RedisParser({
      returnReply: reply => end(() => resolve(reply as Answer)),
      returnError: error => end(() => reject(new ProblemError(409, error.message))),
      returnFatalError: error => end(() => reject(error)),
    })
    const late = new ProblemError(504, `${words[0]} timed out after ${PATIENCE_MS / 1000} seconds`)
    const timer = setTimeout(() => end(() => reject(late)), PATIENCE_MS)
    const end = (settle: () => void): void => {
      clearTimeout(timer)
      settle()
      // The process may still be writing this client's reply.
      setImmediate(() => connection.close())
    }
    const transport = new NullTransport()
    transport.send = (buffer, from, to) => {
      parser.execute(Buffer.from(buffer.subarray(from, to)))
      return true
    }
    const connection = internalClient(transport)
    const parts = words.map(word => `$${Buffer.byteLength(word)}\r\n${word}\r\n`)
    connection.receive(Buffer.from(`*${words.length}\r\n${parts.join('')}`))
  })
}
