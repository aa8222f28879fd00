/* What an earlier run of `holdfast init` has left in the output. */
import type { Output } from './output.ts'
import { installedConfigs } from './systemd.ts'

/** The directories of former hosts stay, so they do not tell. */
const HOSTS_FILE = '.hosts'

export interface LastRun {
  /** Empty if there was none. */
  readonly hosts: readonly string[]
  /** The files of 0.4.0 have none. */
  readonly deploymentId: string | undefined
}

export function lastRunIn(output: Output): LastRun {
  const installerOf = (host: string): string | undefined => output.read(`${host}/install.sh`)
  const hosts = output.read(HOSTS_FILE)?.match(/[\w.:-]+/g) ?? output.entries().filter(installerOf)
  const texts = hosts.flatMap(host =>
    installedConfigs(installerOf(host)).map(name => output.read(`${host}/${name}`)),
  )
  return { hosts, deploymentId: /^deployment-id (.+)$/m.exec(texts.join('\n'))?.[1] }
}

export function noteHosts(output: Output, hosts: readonly string[]): void {
  output.put(HOSTS_FILE, `${hosts.join('\n')}\n`, true)
}
