/** What servers, sentinels, proxies and tools send all the time. Applications send some of them too. */
const HOUSEKEEPING = new Set(
  (
    'acl auth client cluster config deployment hello hotkeys info latency|clients memory|scan multi ' +
    'ping proxy psync replconf role select slowlog'
  ).split(' '),
)

/** @param command as in INFO commandstats */
export function isHousekeeping(command: string): boolean {
  return HOUSEKEEPING.has(command) || HOUSEKEEPING.has(command.split('|')[0]!)
}
