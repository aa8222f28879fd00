/** The directives of TLS, for servers and sentinels, used by `shared/io/tls/tls.ts`. */
import { type Directive, directive } from './directive.ts'
import { bool, integer, oneOf, text, unset } from './kinds.ts'

const NO_LIMIT = 'clients keep their sessions themselves, in tickets'
const ONE_CERTIFICATE = 'only the certificate of `tls-cert-file` is offered'

const file = (name: string): Directive => directive({ name, kind: text(), default: '', flags: ['reloads'] })

export const tlsDirectives: readonly Directive[] = [
  directive({ name: 'tls-port', kind: integer(0, 65535), default: '0' }),
  directive({ name: 'tls-cluster', kind: bool(), default: 'no' }),
  directive({ name: 'tls-replication', kind: bool(), default: 'no' }),
  directive({
    name: 'encrypt-links',
    kind: oneOf(['no', 'accept', 'yes']),
    default: 'no',
    flags: ['immutable'],
    about:
      'with `yes`, [links to other nodes](security.md#links-between-nodes) have TLS without certificates; ' +
      '`accept` only takes such links',
  }),
  directive({ name: 'tls-auth-clients', kind: oneOf(['no', 'yes', 'optional']), default: 'yes' }),
  directive({
    name: 'tls-auth-clients-user',
    kind: oneOf(['cn', 'uri', 'off'], { cn: 'CN', uri: 'URI' }),
    default: 'off',
  }),
  directive({
    name: 'tls-auto-reload-interval',
    kind: integer(0),
    default: '60',
    about: "seconds between checks for changed certificates; 0, Valkey's default, disables them",
  }),
  directive({ name: 'tls-prefer-server-ciphers', kind: bool(), default: 'no' }),
  directive({ name: 'tls-session-caching', kind: bool(), default: 'yes' }),
  directive({ name: 'tls-session-cache-size', kind: integer(0), default: '20480', ignored: NO_LIMIT }),
  directive({ name: 'tls-session-cache-timeout', kind: integer(0), default: '300' }),
  file('tls-cert-file'),
  file('tls-key-file'),
  directive({ name: 'tls-key-file-pass', kind: text(), default: '', flags: ['sensitive'] }),
  file('tls-client-cert-file'),
  file('tls-client-key-file'),
  directive({ name: 'tls-client-key-file-pass', kind: text(), default: '', flags: ['sensitive'] }),
  file('tls-dh-params-file'),
  file('tls-ca-cert-file'),
  file('tls-ca-cert-dir'),
  directive({ name: 'tls-protocols', kind: text(), default: '' }),
  directive({ name: 'tls-ciphers', kind: text(), default: '' }),
  directive({ name: 'tls-ciphersuites', kind: text(), default: '' }),
  directive({
    name: 'tls-groups',
    kind: text(),
    default: '',
    about: 'the groups for the exchange of keys, with colons between them, as OpenSSL names them',
  }),
  directive({
    name: 'tls-expected-peer-name',
    kind: unset('every certificate of the CA would be accepted. Give the nodes a CA of their own'),
    default: '',
    about: "refused unless it is empty: the names in a peer's certificate are not checked",
  }),
  directive({ name: 'tls-alt-cert-file', kind: text(), default: '', ignored: ONE_CERTIFICATE }),
  directive({ name: 'tls-alt-key-file', kind: text(), default: '', ignored: ONE_CERTIFICATE }),
  directive({
    name: 'tls-alt-key-file-pass',
    kind: text(),
    default: '',
    flags: ['sensitive'],
    ignored: ONE_CERTIFICATE,
  }),
]

/** The port on which replicas and sentinels reach this process: the TLS port if they use TLS. */
export function portForPeers(store: { number(name: string): number; bool(name: string): boolean }): number {
  const secure = store.number('tls-port')
  return store.bool('tls-replication') && secure > 0 ? secure : store.number('port')
}
