/*
 * What a client receives although it has switched off replies (CLIENT REPLY). These conversations run on
 * Holdfast and on a real redis-server, which proves that their expectations are right.
 */
import { test } from 'vitest'
import { direct } from '../../support/servers.ts'
import type { Subject } from './subject.ts'

export function pushes(subject: Subject): void {
  test('RESP2: confirmations and messages', () =>
    subject.converse(`
      a> CLIENT REPLY OFF
      a> SUBSCRIBE one two
      *3
      $subscribe
      $one
      :1
      *3
      $subscribe
      $two
      :2
      b> PUBLISH one hello
      :1
      a>
      *3
      $message
      $one
      $hello
      a> PING
      a> NOSUCH
      a> UNSUBSCRIBE
      /.*unsubscribe.*one.*|.*unsubscribe.*two.*/
      /.*unsubscribe.*:0/
      a> PSUBSCRIBE o*
      *3
      $psubscribe
      $o*
      :1
      a> PUNSUBSCRIBE o*
      *3
      $punsubscribe
      $o*
      :0
      a> SSUBSCRIBE one
      *3
      $ssubscribe
      $one
      :1
      a> SUNSUBSCRIBE
      *3
      $sunsubscribe
      $one
      :0
      a> CLIENT REPLY ON
      +OK
      a> CLIENT REPLY SKIP
      a> SUBSCRIBE one
      *3
      $subscribe
      $one
      :1
      a> PING
      *2
      $pong
      $""
    `))

  direct('RESP3: pushes, also in a transaction that is not answered', () =>
    subject.converse(`
      a> HELLO 3
      /.*/
      a> CLIENT REPLY OFF
      a> SUBSCRIBE one
      >3
      $subscribe
      $one
      :1
      a> PUBLISH one own
      >3
      $message
      $one
      $own
      a> MULTI
      a> SUBSCRIBE two
      a> GET x
      a> PUBLISH two own
      a> EXEC
      >3
      $subscribe
      $two
      :2
      >3
      $message
      $two
      $own
      a> UNSUBSCRIBE two
      >3
      $unsubscribe
      $two
      :1
      a> CLIENT REPLY ON
      +OK
      a> CLIENT REPLY SKIP
      a> UNSUBSCRIBE
      >3
      $unsubscribe
      $one
      :0
      a> PING
      +PONG
    `),
  )

  test('replies end and begin inside EXEC', () =>
    subject.converse(`
      a> MULTI
      +OK
      a> PING
      +QUEUED
      a> CLIENT REPLY OFF
      +QUEUED
      a> PING
      +QUEUED
      a> SUBSCRIBE one
      +QUEUED
      a> UNSUBSCRIBE one
      +QUEUED
      // Two of the five announced replies are missing; the next ones take their places.
      a> EXEC
      a> CLIENT REPLY ON
      a> PING
      *5
      +PONG
      *3
      $subscribe
      $one
      :1
      *3
      $unsubscribe
      $one
      :0
      +OK
      +PONG
    `))

  direct('lines of MONITOR are replies', () =>
    subject.converse(`
      a> CLIENT REPLY OFF
      a> MONITOR
      b> ECHO unseen
      $unseen
      a> CLIENT REPLY ON
      +OK
      a>
      /.*REPLY.*ON.*/
      b> ECHO seen
      $seen
      a>
      /.*ECHO.*seen.*/
    `),
  )

  test('commands that wait are not answered either', () =>
    subject.converse(`
      a> CLIENT REPLY OFF
      a> WAIT 1 10
      a> BLPOP nosuch 0.01
      a> CLIENT REPLY ON
      +OK
      a> CLIENT REPLY SKIP
      a> WAIT 1 10
      a> PING
      +PONG
    `))
}
