/** The commands that end a stop, as logs, errors and `holdfast status` name them. */

/** For servers that do not answer. They may have all their data, so no command that gives it up is named. */
export const IF_GONE = 'If they are gone for good, see "Stops that need an operator" in the runbook.'

/** Enough of a node's ID to tell it from the others, and at least what the tools ask for. */
const ID_SHOWN = 10

export function hostAndPort(host: string, port: number): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`
}

/** @param ids of a node of each shard, or `unassigned` */
export function giveUpShards(cluster: string, ids: readonly string[]): string {
  return `holdfast cluster fix ${cluster} --accept-loss ${ids.map(id => id.slice(0, ID_SHOWN)).join(',')}`
}

/** A sentinel, and the name under which it monitors the servers. */
export interface Watcher {
  readonly host: string
  readonly port: number
  readonly masterName: string
}

/** A name that a shell would not take as one word is left out; the tool asks for it if it has to. */
export function atSentinel(command: string, { host, port, masterName }: Watcher): string {
  const name = /^\w[\w.:-]{0,99}$/.test(masterName) ? ` --name ${masterName}` : ''
  return `holdfast ${command} ${/^[\w.:%-]+$/.test(host) ? hostAndPort(host, port) : port}${name}`
}

export const RELOCATE = 'members relocate --servers <their addresses>'

/** For sentinels that name a replica, and do not know its primary. */
export function relocateTo(primary: string, known: readonly string[]): string {
  return `members relocate --servers ${[primary, ...known].join(',')}`
}

/** Begins the error of a CONFIG SET quorum-writes whose outcome is unknown. */
export const MODE_UNCONFIRMED = 'NOREPLICAS The mode is not confirmed'

/** @param lostSince Unix seconds, or 0 if that is unknown */
export function lossOfPower(lostSince: number): string {
  const time = new Date(lostSince * 1000).toISOString().replace('.000', '')
  const which =
    lostSince === 0 ? 'The last writes before that' : `Writes between ${time} and the loss of power`
  const what = 'Most servers have lost power, and have gone on with the latest data that was left'
  return `${what}. ${which} may be missing.`
}
