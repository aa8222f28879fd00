/* Good, odd and bad values of each `tls-` directive, and what peers then see; see tls-directives.test.ts. */
import type { ConnectionOptions } from 'node:tls'
import type { Certificates } from '../support/certificates.ts'

/** A client: its options, and the certificate that it shows (`client` by default). */
export type Visitor = ConnectionOptions & { shows?: string | null; resumes?: boolean }

export interface TlsCase {
  /** Directives that differ from `Certificates.directives`; `@` stands for the directory of the files. */
  readonly set: Record<string, string>
  /** The values are refused, with this in our log. */
  readonly refused?: string
  /** The values are accepted, with this in our log. */
  readonly warns?: string
  /** Clients, with patterns for `<certificate> <version> <cipher> [dh<bits>] [resumed]` or `refused`. */
  readonly visits?: readonly (readonly [Visitor, RegExp])[]
  /** Why Redis 8.8 is not asked. */
  readonly departs?: string
  /** Also tried at the start of a sentinel and a server. */
  readonly atStart?: true
}

export const PASSPHRASE = 'voilà tout'

export function makeFiles(files: Certificates): void {
  const ca = files.read('ca.crt')
  files.make('rsa', 'ca', { key: ['-newkey', 'rsa:2048'] })
  files.make('workload', 'ca', { more: ['-addext', 'subjectAltName=DNS:client,URI:id://a,URI:id://b'] })
  files.make('middle', 'ca')
  files.make('grandchild', 'middle')
  files.make('odd-ca', null, { subject: '/O=  Città  ALTA /OU=b+OU=A/CN=Odd', more: ['-multivalue-rdn'] })
  files.make('odd', 'odd-ca')
  files.make('for-servers', 'ca', { more: ['-addext', 'extendedKeyUsage=serverAuth'] })
  files.makeExpired('expired', 'client')
  files.openssl(
    'pkey',
    '-in',
    'server.key',
    '-aes128',
    '-passout',
    `pass:${PASSPHRASE}`,
    '-out',
    'locked.key',
  )
  files.openssl('x509', '-in', 'ca.crt', '-outform', 'DER', '-out', 'ca.der')
  files.openssl('x509', '-in', 'ca.crt', '-trustout', '-addtrust', 'clientAuth', '-out', 'trusted.crt')
  files.openssl('genpkey', '-genparam', '-algorithm', 'DH', '-pkeyopt', 'group:ffdhe3072', '-out', 'dh.pem')
  files.write('empty', '')
  files.write('junk', 'this is no certificate\n')
  files.write('junk-dh.pem', '-----BEGIN DH PARAMETERS-----\nanVuaw==\n-----END DH PARAMETERS-----\n')
  files.write('both.pem', files.read('server.key') + files.read('server.crt'))
  files.write('chain.crt', files.read('grandchild.crt') + files.read('middle.crt'))
  files.write('chain.key', files.read('grandchild.key'))
  files.write('bundle.crt', `# two CAs\n${files.read('other-ca.crt')}text\n${ca}`.replaceAll('\n', '\r\n'))
  files.write('cut.crt', ca + files.read('other-ca.crt').slice(0, 200))
  const hash = files.hash('ca')
  files.link('hashed', { [`${hash}.0`]: 'ca.crt', [`${files.hash('odd-ca')}.0`]: 'odd-ca.crt' })
  files.link('hashed', { 'other.pem': 'other-ca.crt', 'dangling.pem': 'nowhere', '00000000.0': 'nowhere' })
  files.link('unhashed', { 'ca.pem': 'ca.crt', 'ca.crt': 'ca.crt', 'ca.0': 'ca.crt' })
  files.link('misnamed', { '12345678.0': 'ca.crt' })
  files.link('gap', { [`${hash}.1`]: 'ca.crt' })
  files.link('others', { [`${files.hash('other-ca')}.0`]: 'other-ca.crt' })
}

const SERVED = /^server /
const REFUSED = /^refused$/
const [client, nobody, stranger] = [{}, { shows: null }, { shows: 'stranger' }]
const v12 = { maxVersion: 'TLSv1.2' } as const
/** Not every build of Node offers this cipher by default. */
const dhe = { ...v12, ciphers: 'DHE-RSA-AES128-GCM-SHA256' }
const v11 = { minVersion: 'TLSv1.1', maxVersion: 'TLSv1.1', ciphers: 'DEFAULT:@SECLEVEL=0' } as const
const [AES128, AES256] = ['ECDHE-ECDSA-AES128-GCM-SHA256', 'ECDHE-ECDSA-AES256-GCM-SHA384']
const CHACHA = 'TLS_CHACHA20_POLY1305_SHA256'
const identity = (name: string) => ({ 'tls-cert-file': `@/${name}.crt`, 'tls-key-file': `@/${name}.key` })
const directory = (name: string) => ({ 'tls-ca-cert-file': '', 'tls-ca-cert-dir': name })
const NO_CA = 'Failed to configure CA certificate(s) file/directory: '
const LOCKS_OUT = 'Redis accepts it, and then no client can connect'

const clients: TlsCase[] = [
  {
    set: {},
    visits: [
      [client, /^server TLSv1.3 /],
      [v12, /^server TLSv1.2 /],
      [v11, REFUSED],
      [nobody, REFUSED],
      [{ ...nobody, ...v12 }, REFUSED],
      [stranger, REFUSED],
      [{ ...stranger, ...v12 }, REFUSED],
      [{ ...stranger, resumes: true }, REFUSED],
      [{ shows: 'chain' }, SERVED],
      [{ shows: 'grandchild' }, REFUSED],
      [{ shows: 'expired' }, REFUSED],
      [{ shows: 'for-servers' }, REFUSED],
      [{ servername: 'any.name' }, SERVED],
    ],
    warns: 'certificate verify failed: Unable to verify the first certificate (addr=127.0.0.1:',
    atStart: true,
  },
  {
    set: { 'tls-auth-clients': 'OPTIONAL' },
    visits: [
      [client, SERVED],
      [nobody, SERVED],
      [stranger, REFUSED],
      [{ ...stranger, resumes: true }, REFUSED],
    ],
  },
  {
    set: { 'tls-auth-clients': 'no', 'tls-ca-cert-file': '' },
    visits: [
      [nobody, SERVED],
      [stranger, SERVED],
    ],
  },
  { set: { 'tls-auth-clients': 'optional', 'tls-ca-cert-file': '' }, refused: 'Either tls-ca-cert-file or' },
  {
    set: { 'tls-auth-clients': 'no', 'tls-ca-cert-file': '', 'tls-cluster': 'yes' },
    refused: 'Either tls-ca',
  },
  { set: { 'tls-auth-clients': 'maybe' }, refused: '' },
  { set: { 'tls-auth-clients-user': 'O' }, refused: '' },
]

const identities: TlsCase[] = [
  { set: identity('rsa'), visits: [[client, /^rsa /]] },
  { set: identity('chain'), visits: [[{ rejectUnauthorized: true }, /^grandchild /]] },
  { set: identity('expired'), visits: [[client, /^client /]], warns: 'expired.crt is valid only from' },
  { set: { 'tls-cert-file': '@/both.pem', 'tls-key-file': '@/both.pem' }, visits: [[client, SERVED]] },
  ...['empty', 'junk', 'ca.der', 'nowhere', 'hashed', 'junk/below', 'server.key'].flatMap(name => [
    { set: { 'tls-cert-file': `@/${name}` }, refused: `Failed to load certificate: @/${name}: ` },
    ...(name === 'server.key'
      ? []
      : [{ set: { 'tls-key-file': `@/${name}` }, refused: `private key: @/${name}: ` }]),
  ]),
  { set: { 'tls-cert-file': '' }, refused: 'No tls-cert-file configured!' },
  { set: { 'tls-key-file': '' }, refused: 'No tls-key-file configured!' },
  { set: { 'tls-cert-file': '/dev/zero' }, refused: 'not a regular file', departs: 'Redis reads for ever' },
  { set: { 'tls-key-file': '@/client.key' }, refused: 'It is not the key of @/server.crt' },
  { set: { 'tls-key-file': '@/rsa.key' }, refused: 'It is not the key of', departs: LOCKS_OUT },
  {
    set: { 'tls-key-file': '@/locked.key', 'tls-key-file-pass': PASSPHRASE },
    visits: [[client, SERVED]],
    atStart: true,
  },
  { set: { 'tls-key-file': '@/locked.key', 'tls-key-file-pass': 'wrong' }, refused: 'private key: @/locked' },
  { set: { 'tls-key-file': '@/locked.key' }, refused: 'It needs a passphrase' },
  { set: { 'tls-key-file-pass': 'needless' }, visits: [[client, SERVED]] },
  { set: { 'tls-client-cert-file': '@/client.crt' }, warns: 'no effect until both are set' },
  { set: { 'tls-client-key-file': '@/junk' }, warns: 'no effect until both are set' },
  { set: { 'tls-client-cert-file': '@/junk', 'tls-client-key-file': '@/client.key' }, refused: '@/junk: ' },
  {
    set: { 'tls-client-cert-file': '@/client.crt', 'tls-client-key-file': '@/server.key' },
    refused: 'not the key',
  },
  {
    set: { 'tls-client-cert-file': '@/server.crt', 'tls-client-key-file': '@/locked.key' },
    refused: 'passphrase',
  },
]

const authorities: TlsCase[] = [
  {
    set: { 'tls-ca-cert-file': '@/junk' },
    refused: `${NO_CA}@/junk: It contains no certificate`,
    atStart: true,
  },
  ...['empty', 'ca.der', 'ca.key', 'cut.crt', 'nowhere', 'hashed'].map(name => ({
    set: { 'tls-ca-cert-file': `@/${name}` },
    refused: `${NO_CA}@/${name}: `,
  })),
  { set: { 'tls-ca-cert-file': '@/junk', 'tls-auth-clients': 'no' }, refused: NO_CA },
  {
    set: { 'tls-ca-cert-file': '@/bundle.crt' },
    visits: [
      [client, SERVED],
      [stranger, SERVED],
    ],
  },
  {
    set: { 'tls-ca-cert-file': '@/trusted.crt' },
    visits: [
      [client, SERVED],
      [stranger, REFUSED],
    ],
  },
  {
    set: { 'tls-ca-cert-file': '@/other-ca.crt' },
    visits: [
      [client, REFUSED],
      [stranger, SERVED],
    ],
  },
  { set: { 'tls-ca-cert-file': '@/middle.crt' }, visits: [[{ shows: 'grandchild' }, REFUSED]] },
  {
    set: directory('@/hashed'),
    visits: [
      [client, SERVED],
      [{ shows: 'odd' }, SERVED],
      [stranger, REFUSED],
    ],
    atStart: true,
  },
  {
    set: directory('@/hashed:@/others'),
    visits: [
      [client, SERVED],
      [stranger, SERVED],
    ],
  },
  {
    set: { 'tls-ca-cert-dir': '@/others' },
    visits: [
      [client, SERVED],
      [stranger, SERVED],
    ],
  },
  { set: directory('@/unhashed'), visits: [[client, REFUSED]], warns: 'no CA certificate with a hash link' },
  { set: directory('@/gap'), visits: [[client, REFUSED]], warns: 'no CA certificate with a hash link' },
  { set: directory('@/misnamed'), visits: [[client, REFUSED]], warns: 'not the hash of its subject' },
  { set: directory('@/nowhere'), visits: [[client, REFUSED]], warns: 'cannot be read: No such file' },
  {
    set: { 'tls-ca-cert-dir': '@/junk' },
    visits: [[client, SERVED]],
    warns: 'cannot be read: Not a directory',
  },
]

const protocols: TlsCase[] = [
  {
    set: { 'tls-protocols': 'tlsv1.2' },
    visits: [
      [client, /TLSv1.2/],
      [{ minVersion: 'TLSv1.3' }, REFUSED],
    ],
  },
  {
    set: { 'tls-protocols': 'TLSv1.3 TLSv1.3' },
    visits: [
      [client, /TLSv1.3/],
      [v12, REFUSED],
    ],
  },
  {
    set: { 'tls-protocols': 'TLSv1.3 TLSv1.1', 'tls-ciphers': 'DEFAULT:@SECLEVEL=0' },
    visits: [
      [client, /TLSv1.3/],
      [v12, REFUSED],
      [v11, /TLSv1.1/],
    ],
  },
  ...['TLSv9', 'SSLv3', 'TLSv1.2,TLSv1.3', 'TLSv1.2 junk', ' '].map(value => ({
    set: { 'tls-protocols': value },
    refused: 'Invalid tls-protocols specified',
  })),
]

const ciphers: TlsCase[] = [
  {
    set: { 'tls-groups': 'nosuch' },
    refused: 'Failed to configure TLS groups: nosuch',
    departs: 'It lacks it.',
  },
  {
    set: { 'tls-groups': 'secp384r1:prime256v1' },
    visits: [
      [{ ecdhCurve: 'secp384r1' }, SERVED],
      [{ ecdhCurve: 'X25519' }, REFUSED],
    ],
    departs: 'It lacks it.',
  },
  {
    set: { 'tls-ciphersuites': 'NOSUCH' },
    refused: 'Failed to configure ciphersuites: NOSUCH',
    atStart: true,
  },
  ...['TLS_NOSUCH', AES128, 'HIGH', `!${CHACHA}`, `${CHACHA},TLS_AES_128_GCM_SHA256`, ':'].map(value => ({
    set: { 'tls-ciphersuites': value },
    refused: 'Failed to configure ciphersuites: ',
  })),
  {
    set: { 'tls-ciphersuites': CHACHA },
    visits: [
      [client, /CHACHA20/],
      [{ ciphers: 'TLS_AES_128_GCM_SHA256' }, REFUSED],
      [v12, SERVED],
    ],
  },
  {
    set: { 'tls-ciphersuites': `NOSUCH: ${CHACHA} ` },
    visits: [[client, /CHACHA20/]],
    warns: 'ignored: NOSUCH',
  },
  {
    set: { 'tls-ciphers': AES256, 'tls-ciphersuites': `${CHACHA}:${AES128}` },
    visits: [[{ ...v12, ciphers: AES128 }, REFUSED]],
  },
  ...['NOSUCH', CHACHA, '!ALL', ':'].map(value => ({
    set: { 'tls-ciphers': value },
    refused: 'Failed to configure ciphers: ',
  })),
  ...[AES256, `NOSUCH:${AES256}`, 'DEFAULT:!AES128:!CHACHA20', 'TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384'].map(
    (value): TlsCase => ({
      set: { 'tls-ciphers': value },
      visits: [
        [v12, /AES256-GCM/],
        [{ ...v12, ciphers: AES128 }, REFUSED],
        [client, /TLSv1.3/],
      ],
    }),
  ),
  ...['yes', 'no'].map(
    (prefers): TlsCase => ({
      set: { 'tls-ciphers': `${AES256} ${AES128}`, 'tls-prefer-server-ciphers': prefers },
      visits: [[{ ...v12, ciphers: `${AES128}:${AES256}` }, prefers === 'yes' ? /AES256/ : /AES128/]],
    }),
  ),
  { set: { ...identity('rsa'), 'tls-ciphers': 'DHE-RSA-AES128-GCM-SHA256' }, visits: [[dhe, / dh2048/]] },
  {
    set: { ...identity('rsa'), 'tls-ciphers': 'DHE-RSA-AES128-GCM-SHA256', 'tls-dh-params-file': '@/dh.pem' },
    visits: [[dhe, / dh3072/]],
  },
  ...['empty', 'junk', 'junk-dh.pem', 'ca.crt', 'nowhere'].map(name => ({
    set: { 'tls-dh-params-file': `@/${name}` },
    refused: `Failed to load DH params file: @/${name}: `,
  })),
]

const again = [{ resumes: true }, { resumes: true, ...v12 }]
const sessions: TlsCase[] = [
  { set: { 'tls-session-cache-timeout': '5000' }, visits: again.map(visitor => [visitor, / resumed$/]) },
  { set: { 'tls-session-cache-size': '0' }, visits: again.map(visitor => [visitor, / resumed$/]) },
  {
    set: { 'tls-session-caching': 'no' },
    departs: 'Redis hands out tickets, and refuses the client that uses one',
    visits: again.map(visitor => [visitor, /^server .*\d$/]),
  },
  {
    set: { 'tls-session-cache-timeout': '0' },
    visits: [
      [client, SERVED],
      [v12, SERVED],
    ],
  },
  {
    set: { 'tls-session-cache-timeout': '2147483647' },
    visits: [
      [client, SERVED],
      [v12, SERVED],
    ],
  },
  { set: { 'tls-session-cache-timeout': '2147483648' }, refused: '' },
  { set: { 'tls-session-cache-timeout': '-1' }, refused: '' },
]

export const tlsCases = [...clients, ...identities, ...authorities, ...protocols, ...ciphers, ...sessions]
