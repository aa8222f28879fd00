/** The directives of a proxy. Those that a server has too mean the same. */
import { type Directive, directive } from '../../shared/config/directive.ts'
import { bool, integer, list, memory, octal, oneOf, text } from '../../shared/config/kinds.ts'
import { logDirectives } from '../../shared/config/log.ts'
import { ConfigStore } from '../../shared/config/store.ts'
import { tlsDirectives } from '../../shared/config/tls.ts'
import { LOG_LEVELS } from '../../shared/ports/log.ts'
import { DEPLOYMENT_ID } from '../../shared/replication/deployment.ts'

export interface Address {
  readonly host: string
  readonly port: number
}

export const NO_CLUSTER =
  "For a cluster, name some nodes with 'shards host:port ...', without 'sentinels' or 'cluster-enabled'"

/** It has no login, because the page shows it. */
export const PLAIN_URL: RegExp = /^rediss?:\/\/([\w.-]{1,230}|\[[\w:.%]{2,64}\])(:[1-9]\d{0,4})?$/

const USUAL_PORTS = { sentinels: '26379', shards: '6379' }
type AddressList = keyof typeof USUAL_PORTS

const addresses = list({
  word: 'addresses',
  parse: argv => argv.flatMap(each => each.split(/[ ,]/)).filter(Boolean),
  lines: () => [],
})

const TEXTS = [
  'primary-name',
  'deployment-id',
  'announce-ip',
  'announce-url',
  'masteruser',
  'sentinel-user',
  'logins-from',
  'unixsocket',
  'pidfile',
]
const SECRETS = ['masterauth', 'sentinel-pass']

const directives: readonly Directive[] = [
  directive({ name: 'sentinels', kind: addresses, default: '' }),
  directive({ name: 'shards', kind: addresses, default: '' }),
  directive({ name: 'cross-shard-writes', kind: bool(), default: 'no' }),
  directive({
    name: 'pipeline-order',
    kind: oneOf(['connection', 'release', 'slot']),
    default: 'connection',
  }),
  ...TEXTS.map(name => directive({ name, kind: text(), default: '' })),
  ...SECRETS.map(name => directive({ name, kind: text(), default: '', flags: ['sensitive'] })),
  directive({ name: 'hold-timeout', kind: integer(1), default: '30000' }),
  directive({ name: 'drain-timeout', kind: integer(0), default: '10000' }),
  directive({ name: 'port', kind: integer(0, 65535), default: '6379' }),
  directive({ name: 'announce-port', kind: integer(0, 65535), default: '0' }),
  directive({ name: 'bind', kind: addresses, default: '* -::*' }),
  directive({ name: 'unixsocketperm', kind: octal(0o777), default: '0' }),
  directive({ name: 'client-buffer-budget', kind: memory(1 << 20), default: '512mb' }),
  directive({ name: 'tcp-backlog', kind: integer(0), default: '511' }),
  directive({ name: 'tcp-keepalive', kind: integer(0), default: '300' }),
  directive({ name: 'maxclients', kind: integer(0), default: '0' }),
  ...tlsDirectives,
  directive({ name: 'control-port', kind: integer(0, 65535), default: '0' }),
  directive({ name: 'control-bind', kind: addresses, default: '127.0.0.1' }),
  directive({ name: 'loglevel', kind: oneOf(LOG_LEVELS), default: 'notice' }),
  directive({ name: 'logfile', kind: text({ keepEmpty: true }), default: '' }),
  ...logDirectives,
  directive({ name: 'supervised', kind: oneOf(['upstart', 'systemd', 'auto', 'no']), default: 'no' }),
  directive({ name: 'cluster-enabled', kind: bool(), default: 'no' }),
  directive({ name: 'sentinel', kind: addresses, default: '' }),
  // The code for sockets and TLS reads these, which a proxy cannot switch on.
  directive({ name: 'primary-port', kind: integer(0, 0), default: '0' }),
  directive({ name: 'timeout', kind: integer(0, 0), default: '0' }),
  directive({ name: 'control-tls', kind: bool(), default: 'no' }),
]

export function createStore(): ConfigStore {
  const store = new ConfigStore(directives)
  store.checkAtEnd(() => {
    if (store.bool('cluster-enabled')) return NO_CLUSTER
    if (store.bool('control-tls')) return "A proxy's control port has no TLS"
    if (store.given('tls-auth-clients-user')) return 'Set tls-auth-clients-user on the servers instead'
    const idle = ['user', 'role', 'rename-command'].find(name => store.fileLines(name).length > 0)
    if (idle !== undefined) return `A proxy does not apply '${idle}': set it on the servers instead`
    if (store.given('sentinel')) return "A proxy has no directive 'sentinel': use 'sentinels'"
    const id = store.text('deployment-id')
    if (id !== '' && !DEPLOYMENT_ID.test(id))
      return "A deployment-id has up to 64 letters, digits, '.', '_' and '-'"
    if (!/^[\w.:%-]{0,255}$/.test(store.text('announce-ip')))
      return 'announce-ip must be a host name or an IP address'
    const url = store.text('announce-url')
    if (url !== '' && !PLAIN_URL.test(url))
      return 'announce-url must be redis://host:port or rediss://host:port, without a user or password'
    return hasShards(store) ? mistakeWithShards(store) : mistakeWithSentinels(store)
  })
  return store
}

function mistakeWithSentinels(store: ConfigStore): string | null {
  if (!store.list('sentinels').some(Boolean))
    return 'A proxy needs its sentinels: --sentinels host:port [host:port ...]; or for a cluster, --shards'
  const idle = ['cross-shard-writes', 'pipeline-order'].find(name => store.given(name))
  return idle === undefined ? wrongAddress(store, 'sentinels') : `'${idle}' applies only with 'shards'`
}

function mistakeWithShards(store: ConfigStore): string | null {
  const idle = ['sentinels', 'primary-name', 'sentinel-user', 'sentinel-pass'].find(name => store.given(name))
  return idle === undefined ? wrongAddress(store, 'shards') : `'${idle}' does not apply with 'shards'`
}

function wrongAddress(store: ConfigStore, name: AddressList): string | null {
  const wrong = store.list(name).find(each => each !== '' && readAddress(each, name) === null)
  return wrong === undefined ? null : `'${wrong}' among the ${name} is not host:port`
}

export function hasShards(store: ConfigStore): boolean {
  return store.list('shards').some(Boolean)
}

export function addressesOf(store: ConfigStore, name: AddressList): Address[] {
  return store.list(name).map(each => readAddress(each, name)!)
}

function readAddress(given: string, name: AddressList): Address | null {
  const [, inBrackets, host = inBrackets, digits = USUAL_PORTS[name]] =
    /^(?:\[(.+)\]|([^:/@]+))(?::(\d+))?$/.exec(given) ?? []
  const port = Number(digits)
  return host === undefined || port < 1 || port > 65535 ? null : { host, port }
}
