/*
 * `logins-from`: the proxy logs in as a sentinel on its machine does, and finds the sentinels that this one
 * knows. A copy would be wrong after `holdfast rotate-password` or a change of hosts, while a sentinel saves
 * both in its file. Before a cluster, the file is that of a node, and gives its login and its address.
 */
import { lowerCase } from '../../shared/bytes/ascii.ts'
import type { ConfigLine } from '../../shared/config/parse.ts'
import { type Partner, partnerOf } from '../../shared/replication/briefing.ts'
import { readSiteRecord } from '../../shared/replication/sites.ts'
import type { Address } from './directives.ts'

type Login = readonly [user: string, password: string]

export interface Logins {
  readonly server: Login
  readonly sentinel: Login
  /** That sentinel and its peers, if it has a `deployment-id`. */
  readonly sentinels?: readonly Address[]
  /** The nodes that these files belong to, if they announce their hosts. */
  readonly nodes?: readonly Address[]
  readonly partner?: Partner | undefined
}

/**
 * All texts have one character per byte.
 * @param name of the primary; '' for any
 */
export function readSentinelFile(lines: Iterable<ConfigLine>, name: string, usesTls: boolean): Logins {
  const values = new Map<string, string>()
  const sentinels: Address[] = []
  for (const { argv } of lines) {
    const [topic = '', ...args] = argv?.slice(argv[0] === 'sentinel' ? 1 : 0) ?? []
    if (args.length !== 1 && name !== '' && args[0] !== name) continue
    values.set(lowerCase(topic).replace(/^primary(?=auth|user)/, 'master'), args.at(-1) ?? '')
    if (topic === 'known-sentinel') sentinels.push({ host: args[1] ?? '', port: Number(args[2]) })
  }
  const value = (topic: string): string => values.get(topic) ?? ''
  if (lowerCase(value('cluster-enabled')) === 'yes') {
    const host = value('cluster-announce-hostname') || value('cluster-announce-ip')
    const node = { host, port: Number(value(usesTls ? 'tls-port' : 'port') || (usesTls ? 0 : 6379)) }
    const nodes = host !== '' && hasPort(node) ? [node] : []
    return { server: [value('masteruser'), value('masterauth')], sentinel: ['', ''], nodes }
  }
  const port = Number(value('announce-port')) || Number(value(usesTls ? 'tls-port' : 'port') || 26379)
  sentinels.push({ host: value('announce-ip') || '127.0.0.1', port })
  const sites = readSiteRecord(values.get('known-site'))
  return {
    partner: sites === null ? undefined : partnerOf(sites, value('deployment-id')),
    server: [value('auth-user'), value('auth-pass')],
    sentinel: [value('sentinel-user'), value('sentinel-pass') || value('requirepass')],
    sentinels: value('deployment-id') === '' ? [] : sentinels.filter(hasPort),
  }
}

function hasPort({ port }: Address): boolean {
  return port > 0 && port < 65_536
}
