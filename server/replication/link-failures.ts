/** What is logged when the link to our primary is given up. */

export const TOO_MUCH_DEFERRED =
  'The stream that waits for the end of a pause exceeds client-query-buffer-limit'
export const ENDLESS_LINE = 'Bad protocol from MASTER: a line without end that begins with'
export const NOT_THE_LEADER = 'MASTER is not the leader that the sync set has elected'
export const BULK_TIMEOUT =
  "Timeout receiving bulk data from MASTER... If the problem persists try to set the 'repl-timeout' " +
  'parameter in redis.conf to a larger value.'

const NO_ROOM = 'MASTER <-> REPLICA sync: The old data has to leave the memory, so the sync is put off until'
export const PUT_OFF: Readonly<Record<'files' | 'turn', string>> = {
  files: `${NO_ROOM} the files have all of it.`,
  turn: `${NO_ROOM} it is this server's turn in its site.`,
}
