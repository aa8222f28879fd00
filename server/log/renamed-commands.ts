/**
 * What `rename-command` means for the log. The log has the standard names of the commands that the server
 * writes itself, such as SET for SETEX, so a reader with the same configuration cannot run those that were
 * renamed. Redis has the same limit. Only EVAL can be done without (`optional-commands.ts`).
 */
import { upperCase } from '../../shared/bytes/ascii.ts'
import type { ConfigStore } from '../../shared/config/store.ts'

/** Logged in place of a client's command, around it, or by a rewrite of the append only file. */
export const LOGGED_BY_SERVER: ReadonlySet<string> = new Set(
  [
    'MULTI EXEC SELECT PING REPLCONF FUNCTION DEL UNLINK PEXPIREAT PERSIST MOVE RESTORE SET MSET',
    'HSET HMSET HDEL HPEXPIREAT HPERSIST LPUSH RPUSH LPOP RPOP LMOVE RPOPLPUSH SADD SREM ZADD ZREM',
    'SPEXPIREAT SPERSIST BLESS',
    'ZPOPMIN ZPOPMAX ZREMRANGEBYRANK XADD XDEL XTRIM XSETID XGROUP XCLAIM XACK XNACK XCFGSET XIDMPRECORD',
  ].flatMap(names => names.split(' ')),
)

/** Whether the log may contain EVAL. Its readers are taken to have this server's configuration. */
export function mayLogEval(store: ConfigStore): boolean {
  return !store.fileLines('rename-command').some(([from]) => upperCase(from!) === 'EVAL')
}

/** One warning for each renamed command that the log needs. */
export function renameWarnings(store: ConfigStore): string[] {
  return store.fileLines('rename-command').flatMap(([from]) => {
    const name = upperCase(from!)
    if (name === 'EVAL') {
      return (
        'rename-command EVAL: Redis and Valkey get all entries of streams from the replication stream and ' +
        'the append only file of this server, but not the state of XADD IDMP, XCFGSET and XNACK. ' +
        'Holdfast gets both.'
      )
    }
    if (!LOGGED_BY_SERVER.has(name)) return []
    return (
      `rename-command ${name}: the server itself writes ${name} to its replicas and its append only file. ` +
      'A replica with this line cannot apply that, and a server with it cannot load the file. ' +
      'Forbid the command with an ACL rule instead.'
    )
  })
}
