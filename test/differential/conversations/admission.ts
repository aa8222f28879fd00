/*
 * The checks between a request and its command, when it is queued and at EXEC, while the state changes
 * between the two. These conversations run on Holdfast and on a real redis-server, which proves that their
 * expectations are right.
 */
import { afterAll, beforeEach, test } from 'vitest'
import { unsharded } from '../../support/servers.ts'
import type { Subject } from './subject.ts'

const OOM = "-OOM command not allowed when used memory > 'maxmemory'."
const MASTERDOWN = "-MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'."
const READONLY = "-READONLY You can't write against a read only replica."
const ABORTED = '-EXECABORT Transaction discarded because of'
const PREVIOUS = `${ABORTED} previous errors.`

export function admission(subject: Subject): void {
  const reset = async () => {
    // The URL of shards refuses it, which would end every test before it begins.
    if (!subject.isHoldfast || process.env.PROXY !== 'shards')
      await subject.converse(`
        > REPLICAOF NO ONE
        +OK
      `)
    await subject.converse(`
      > CONFIG SET maxmemory 0 min-replicas-to-write 0 replica-serve-stale-data yes requirepass ""
      +OK
      > SET x 1
      +OK
    `)
  }
  beforeEach(reset)
  afterAll(reset)

  // Before shards, the proxy refuses WATCH itself, and a transaction of several slots is queued only at EXEC.
  unsharded('over maxmemory nothing is queued', () =>
    subject.converse(`
      > CONFIG SET maxmemory 1
      +OK
      > GET x
      $1
      > SET x 2
      ${OOM}
      > WATCH x
      +OK
      > MULTI
      +OK
      > GET x
      ${OOM}
      > PING
      ${OOM}
      > WATCH y
      ${OOM}
      > MULTI
      ${OOM}
      > EXEC
      ${PREVIOUS}
      // Commands that end the transaction are not refused.
      > MULTI
      +OK
      > DISCARD
      +OK
      > MULTI
      +OK
      > EXEC
      *0
      > MULTI
      +OK
      > RESET
      +RESET
      a> MULTI
      +OK
      a> QUIT
      +OK
    `),
  )

  unsharded('maxmemory is lowered between queueing and EXEC', () =>
    subject.converse(`
      a> MULTI
      +OK
      a> GET x
      +QUEUED
      a> SET x 2
      +QUEUED
      b> CONFIG SET maxmemory 1
      +OK
      a> EXEC
      ${ABORTED}: ${OOM.slice(1)}
      b> CONFIG SET maxmemory 0
      +OK
      a> MULTI
      +OK
      a> GET x
      +QUEUED
      a> DEL nosuch
      +QUEUED
      b> CONFIG SET maxmemory 1
      +OK
      a> EXEC
      *2
      $1
      :0
    `),
  )

  test('a replica without its link, which serves no stale data', () =>
    subject.converse(`
      a> MULTI
      +OK
      a> INFO server
      +QUEUED
      a> GET x
      +QUEUED
      c> MULTI
      +OK
      c> CONFIG GET port
      +QUEUED
      w> MULTI
      +OK
      w> SET x 2
      +QUEUED
      b> REPLICAOF 127.0.0.1 1
      +OK
      b> CONFIG SET replica-serve-stale-data no
      +OK
      a> EXEC
      ${ABORTED}: ${MASTERDOWN.slice(1)}
      w> EXEC
      ${ABORTED}: ${READONLY.slice(1)}
      // Commands that request no data are served.
      c> EXEC
      *1
      *2
      $port
      $${subject.server.port}
      a> GET x
      ${MASTERDOWN}
      a> MULTI
      +OK
      a> GET x
      ${MASTERDOWN}
      a> EXEC
      ${PREVIOUS}
      a> EXISTS
      -ERR wrong number of arguments for 'exists' command
      a> MULTI
      +OK
      a> EXEC
      *0
    `))

  test('a primary becomes a replica, or has too few of them, between queueing and EXEC', () =>
    subject.converse(`
      a> MULTI
      +OK
      a> SET x 2
      +QUEUED
      r> MULTI
      +OK
      r> GET x
      +QUEUED
      p> MULTI
      +OK
      p> PUBLISH channel message
      +QUEUED
      b> CONFIG SET min-replicas-to-write 1
      +OK
      a> EXEC
      ${ABORTED}: NOREPLICAS Not enough good replicas to write.
      a> MULTI
      +OK
      a> SET x 3
      -NOREPLICAS Not enough good replicas to write.
      a> EXEC
      ${PREVIOUS}
      b> CONFIG SET min-replicas-max-lag 0
      +OK
      a> DEL absent
      :0
      b> CONFIG SET min-replicas-to-write 0 min-replicas-max-lag 10
      +OK
      a> MULTI
      +OK
      a> SET x 4
      +QUEUED
      b> REPLICAOF 127.0.0.1 1
      +OK
      a> EXEC
      ${ABORTED}: ${READONLY.slice(1)}
      r> EXEC
      *1
      $1
      p> EXEC
      *1
      :0
      // A transaction that will fail anyway does not count as a write.
      w> WATCH x
      +OK
      b> REPLICAOF NO ONE
      +OK
      b> SET x 5
      +OK
      w> MULTI
      +OK
      w> SET x 6
      +QUEUED
      b> REPLICAOF 127.0.0.1 1
      +OK
      w> EXEC
      *-1
    `))

  test('a password is asked for, and a wrong command queued, between MULTI and EXEC', () =>
    subject.converse(`
      a> MULTI
      +OK
      a> GET x
      +QUEUED
      b> CONFIG SET requirepass secret
      +OK
      a> EXEC
      *1
      $1
      c> MULTI
      -NOAUTH Authentication required.
      c> EXEC
      ${ABORTED}: NOAUTH Authentication required.
      c> SAVE
      -NOAUTH Authentication required.
      b> CONFIG SET requirepass "" maxmemory 1
      +OK
      // If several checks fail, the first one determines the error.
      a> MULTI
      +OK
      a> SAVE
      -ERR Command not allowed inside a transaction
      a> EXEC
      ${PREVIOUS}
    `))

  test('a pause holds back what is queued, as it does what runs', () =>
    subject.converse(`
      a> MULTI
      +OK
      a> GET x
      +QUEUED
      w> MULTI
      +OK
      w> SET x 2
      +QUEUED
      p> MULTI
      +OK
      p> PUBLISH channel message
      +QUEUED
      b> CLIENT PAUSE 100000 WRITE
      +OK
      a> EXEC
      *1
      $1
      a> MULTI
      +OK
      a> GET x
      +QUEUED
      a> SET x 3
      ...
      w> EXEC
      ...
      p> EXEC
      ...
      b> INFO clients
      /.*blocked_clients:3.*/
      b> CLIENT UNPAUSE
      +OK
      a>
      +QUEUED
      a> EXEC
      *2
      $2
      +OK
      w>
      *1
      +OK
      p>
      *1
      :0
      b> CLIENT PAUSE 100 ALL
      +OK
      a> MULTI
      +OK
      a> EXEC
      *0
    `))

  test('a connection that monitors asks for no keys, and sees an EXEC that is refused', () =>
    subject.converse(`
      m> MONITOR
      +OK
      m> GET x
      -ERR Replica can't interact with the keyspace
      m> PUBLISH channel message
      -ERR Replica can't interact with the keyspace
      a> MULTI
      +OK
      a> EXEC now
      -EXECABORT Transaction discarded because of: wrong number of arguments for 'exec' command
      m>
      /.*"MULTI"/
      /.*"EXEC" "now"/
    `))

  test('a script is let in, and queued, by what it says of itself', () =>
    subject.converse(`
      > CONFIG SET maxmemory 1
      +OK
      > EVAL "#!lua\\nreturn 1" 0
      ${OOM}
      > EVAL "#!lua flags=no-writes\\nreturn 1" 0
      :1
      > EVAL "#!lua flags=allow-oom\\nreturn 1" 0
      :1
      > EVAL "return 1" 0
      :1
      > CONFIG SET maxmemory 0
      +OK
      > FUNCTION LOAD REPLACE "#!lua name=l\\nredis.register_function('f', function() return 1 end)"
      $l
      a> MULTI
      +OK
      a> EVAL "#!lua flags=allow-stale\\nreturn 1" 0
      +QUEUED
      b> MULTI
      +OK
      b> FCALL f 0
      +QUEUED
      > REPLICAOF 127.0.0.1 1
      +OK
      a> EXEC
      ${ABORTED}: ${READONLY.slice(1)}
      b> EXEC
      ${ABORTED}: ${READONLY.slice(1)}
      > EVAL "#!lua\\nreturn 1" 0
      ${READONLY}
      > FCALL f 0
      ${READONLY}
      > MULTI
      +OK
      > EVAL "#!lua flags=no-writes\\nreturn 1" 0
      +QUEUED
      > EXEC
      *1
      :1
      > CONFIG SET replica-serve-stale-data no
      +OK
      > EVAL "#!lua flags=no-writes\\nreturn 1" 0
      ${MASTERDOWN}
      > EVAL "#!lua flags=no-writes,allow-stale\\nreturn 1" 0
      :1
      > REPLICAOF NO ONE
      +OK
      > FUNCTION FLUSH
      +OK
    `))
}
