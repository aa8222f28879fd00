/* What the state changes in the configuration that the chart mounts. */
import { expect, test } from 'vitest'
import {
  pairsOf,
  sentinelDirectives,
  serverDirectives,
  transportOf,
  withDirectives,
} from '../../../cli/kubernetes/state/directives.ts'
import { MIB, memoryOf, STATE } from '../../support/kubernetes/states.ts'

const OWN = { fixed: {}, hasControlTls: false, open: ['quorum-writes'], memory: memoryOf(1024) }
const linesOf = (text: string) => text.split('\n').filter(Boolean)

test("its lines replace or remove the chart's of the same name, and the user's come last", () => {
  const chart = 'maxmemory 1\nmaxmemory-policy noeviction\nmasteruser x\n'
  const directives = { maxmemory: 2, masteruser: undefined, port: 0 }
  const merged = ['maxmemory-policy noeviction', 'maxmemory 2', 'port 0']
  expect(linesOf(withDirectives(chart, directives))).toEqual(merged)
  const users = '# Further directives\nmasteruser mine\n'
  expect(linesOf(withDirectives(chart + users, directives))).toEqual([...merged, ...linesOf(users)])
})

test.each([
  ['no', []],
  ['prepare', ['shared-config', 'shared-config-same-files', 'user holdfast-node']],
  ['yes', ['shared-config', 'shared-config-same-files', 'masteruser']],
] as const)('with sharing %s a server gets %j', (sharing, names) => {
  const given = pairsOf(serverDirectives({ ...STATE, sharing }, OWN)).map(([name]) => name)
  expect(given).toEqual([...names, 'quorum-writes', 'maxmemory'])
  expect(pairsOf(sentinelDirectives({ ...STATE, sharing }, 'shop'))).toEqual(
    sharing === 'yes' ? [['sentinel auth-user shop', 'holdfast-node']] : [],
  )
})

test('what the values say is left alone', () => {
  const names = Object.keys(
    serverDirectives(STATE, { ...OWN, open: [], memory: memoryOf(1024, { isComputed: false }) }),
  )
  expect(names.filter(name => /quorum|maxmemory|buffer/.test(name))).toEqual([])
})

test('a certificate is loaded before TLS takes over the port', () => {
  const of = (hasTls: boolean) =>
    transportOf({ ...STATE, hasTls, certificate: { ca: '', cert: '', key: '' } }, OWN, 7000, '/tls')
  const file = { 'tls-cert-file': '/tls/tls.crt' }
  expect(of(false)).toMatchObject({ ...file, port: 7000, 'tls-port': 0, 'tls-replication': 'no' })
  expect(of(true)).toMatchObject({ ...file, port: 0, 'tls-port': 7000, 'tls-replication': 'yes' })
})

test('a computed maxmemory follows a limit that an autoscaler has lowered, as far as the data allows', () => {
  const under = (limitMib: number, state = STATE) => serverDirectives(state, OWN, limitMib * MIB).maxmemory
  const full = { ...STATE, needs: { maxmemory: 600 * MIB, limit: 728 * MIB } }
  expect([under(512), under(2048), under(512, full)]).toEqual([288 * MIB, 672 * MIB, 672 * MIB])
})
