/** Parses the replicas in a primary's INFO: `slave0:ip=10.0.0.2,port=6379,state=online,...`. */

export interface ListedReplica {
  readonly host: string
  readonly port: number
}

/** A replica acknowledges every second, but one on a dead host is shown until `repl-timeout`. */
const LAG_MAX_SECONDS = 2

export function listedReplicas(info: string, onlyLive: boolean = false): ListedReplica[] {
  const found: ListedReplica[] = []
  for (const [, value] of info.matchAll(/^slave\d+:(.*)/gm)) {
    if (onlyLive && Number(/,lag=(\d+)/.exec(value!)?.[1]) > LAG_MAX_SECONDS) continue
    const ip = /(?:^|,)ip=([^,]+)/.exec(value!)
    const port = Number(/(?:^|,)port=(\d+)/.exec(value!)?.[1])
    if (ip !== null && port >= 1 && port <= 65_535) found.push({ host: ip[1]!, port })
  }
  return found
}
