/*
 * The permissions of users, and how changes affect connected clients. These conversations run on Holdfast and
 * on a real redis-server, which proves that their expectations are right. Where 7.0 has another error text, a
 * pattern accepts both.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { converse } from '../../support/conversation.ts'
import { unsharded } from '../../support/servers.ts'
import type { Subject } from './subject.ts'

const KEY = '/-NOPERM .*o permissions to access (a key|one of the keys used as arguments)/'
const CHANNEL = '/-NOPERM .*o permissions to access (a channel|one of the channels used as arguments.*)/'
const notRun = (command: string) => `/-NOPERM .* has no permissions to run the '${command}' command/`

export function users(subject: Subject): void {
  test('commands, keys and channels of a request, of a script and of a transaction', () =>
    subject.converse(`
      > ACL SETUSER u reset on >p ~a* %R~r &c +@all -@dangerous
      +OK
      a> AUTH u p
      +OK
      a> ACL WHOAMI
      $u
      a> MSET a 1 ab 2
      +OK
      a> MGET a b
      ${KEY}
      a> GET r
      $-1
      a> SET r 1
      ${KEY}
      a> FLUSHALL
      ${notRun('flushall')}
      a> PUBLISH c x
      :0
      a> PUBLISH d x
      ${CHANNEL}
      a> EVAL "return redis.call('GET', 'a')" 0
      $1
      a> EVAL "return redis.call('GET', 'b')" 0
      /-ERR .*/
      a> MULTI
      +OK
      a> GET b
      ${KEY}
      a> EXEC
      -EXECABORT Transaction discarded because of previous errors.
      a> MULTI
      +OK
      a> GET a
      +QUEUED
      a> SET a 2
      +QUEUED
      > ACL SETUSER u -get
      +OK
      a> EXEC
      /\\*2.-NOPERM ACLs rules changed between .* no permission to execute the command or subcommand.\\+OK/
      a> RESET
      +RESET
      a> FLUSHALL
      +OK
    `))

  test('SORT looks at other keys only for those who may read all', () =>
    subject.converse(`
      > RPUSH l 2 1
      :2
      > MSET w1 2 w2 1
      +OK
      > ACL SETUSER u reset on nopass +@all ~l ~w*
      +OK
      a> AUTH u any
      +OK
      a> SORT l BY w*
      -ERR BY option of SORT denied due to insufficient ACL permissions.
      a> SORT l GET w*
      -ERR GET option of SORT denied due to insufficient ACL permissions.
      a> SORT l
      *2
      $1
      $2
      > ACL SETUSER u %R~*
      +OK
      a> SORT l BY w* GET #
      *2
      $2
      $1
    `))

  test('connections end with their user, and with a channel that is taken away', () =>
    subject.converse(`
      > ACL SETUSER u reset on nopass +@all ~* &a &b
      +OK
      a> AUTH u any
      +OK
      b> AUTH u any
      +OK
      a> SUBSCRIBE a
      *3
      $subscribe
      $a
      :1
      b> SUBSCRIBE b
      *3
      $subscribe
      $b
      :1
      > ACL SETUSER u resetchannels &a
      +OK
      b>
      (the server closed the connection)
      > ACL SETUSER u off
      +OK
      c> AUTH u any
      -WRONGPASS invalid username-password pair or user is disabled.
      a> PING
      *2
      $pong
      $""
      > ACL DELUSER u nosuch
      :1
      a>
      (the server closed the connection)
      > ACL DELUSER default
      -ERR The 'default' user cannot be removed
    `))

  test('requirepass is the password of default', () =>
    subject.converse(`
      > CONFIG SET requirepass one
      +OK
      a> PING
      -NOAUTH Authentication required.
      a> AUTH two
      -WRONGPASS invalid username-password pair or user is disabled.
      > ACL SETUSER default >two
      +OK
      a> AUTH two
      +OK
      b> PING
      -NOAUTH Authentication required.
      > ACL SETUSER default nopass
      +OK
      b> PING
      +PONG
      > CONFIG SET requirepass ""
      +OK
      > ACL LOG 1
      /.*\\$reason.\\$auth.\\$context.\\$toplevel.\\$object.\\$AUTH.\\$username.\\$default.*/
      > ACL LOG RESET
      +OK
      > ACL LOG
      *0
    `))

  unsharded('users are written into the configuration, and come back', async () => {
    const rewritten = await subject.start({ config: 'user ann on >p ~a* +get (%R~b +@read)\n' })
    await converse(
      rewritten,
      `
      > ACL SETUSER bob on nopass ~* +@all
      +OK
      > CONFIG REWRITE
      +OK
    `,
    )
    const config = readFileSync(join(rewritten.directory, 'redis.conf'), 'latin1')
    expect(config).toMatch(/^user default on nopass .*\+@all$/m)
    await rewritten.kill9()
    await rewritten.start()
    await converse(
      rewritten,
      `
      > ACL USERS
      *3
      $ann
      $bob
      $default
      a> AUTH ann p
      +OK
      a> STRLEN b
      :0
      a> STRLEN a
      ${KEY}
    `,
    )
  })

  unsharded('a file of users is loaded, changed and written', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'users-'))
    const file = join(directory, 'users.acl')
    writeFileSync(file, 'user default on >admin ~* &* +@all\nuser u on nopass ~* +@all\n')
    const server = await subject.start({ args: ['--aclfile', file] })
    await converse(
      server,
      `
      > AUTH admin
      +OK
      a> AUTH u any
      +OK
      > ACL SETUSER v on nopass +ping
      +OK
      > ACL SAVE
      +OK
    `,
    )
    expect(readFileSync(file, 'latin1')).toMatch(
      /^user default on .*\nuser u on nopass .*\nuser v on nopass .*\n$/,
    )
    writeFileSync(file, 'user default on nopass ~* &* +@all\nno user\n')
    await converse(
      server,
      `
      a> AUTH admin
      +OK
      a> ACL LOAD
      /-ERR .*users.acl:2 should start with user keyword followed by the username.*/
      a> PING
      +PONG
    `,
    )
    writeFileSync(file, 'user default on nopass ~* &* +@all\n')
    await converse(
      server,
      `
      > AUTH admin
      +OK
      > ACL LOAD
      +OK
      > ACL USERS
      *1
      $default
    `,
    )
    rmSync(directory, { recursive: true })
  })
}
