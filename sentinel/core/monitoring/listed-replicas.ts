/** Parses the replicas in a primary's INFO: `slave0:ip=10.0.0.2,port=6379,state=online,...`. */

export interface ListedReplica {
  readonly host: string
  readonly port: number
}

export function listedReplicas(info: string): ListedReplica[] {
  const found: ListedReplica[] = []
  for (const [, value] of info.matchAll(/^slave\d+:(.*)/gm)) {
    const ip = /(?:^|,)ip=([^,]+)/.exec(value!)
    const port = Number(/(?:^|,)port=(\d+)/.exec(value!)?.[1])
    if (ip !== null && port >= 1 && port <= 65_535) found.push({ host: ip[1]!, port })
  }
  return found
}
