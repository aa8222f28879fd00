import { expect, test } from 'vitest'
import { NodeFlag } from '../../../server/cluster/cluster-node.ts'
import { isIpv6 } from '../../../server/cluster/names.ts'
import { formatNode, formatNodesFile, parseNodesFile } from '../../../server/cluster/nodes-file.ts'

const [A, B, S] = ['a', 'b', '5'].map(letter => letter.repeat(40))
const own = (address: string, slots = ''): string =>
  `${A} ${address} myself,master - 0 0 3 connected ${slots}`

const WRITTEN =
  `${B} ::1:7002@17002,,nodename=two,tls-port=0,shard-id=${S} slave,fail? ${A} 5 1798272368760 3 disconnected\n` +
  `${A} 10.0.0.1:7001@17001,one.example,tls-port=8001,shard-id=${S} myself,master - 0 0 3 connected ` +
  `0-100 16383 [5->-${B}] [200-<-${B}]\n` +
  'vars currentEpoch 9007199254740993 lastVoteEpoch 2\n'

test('a file is written as it was read', () => {
  const file = parseNodesFile(WRITTEN, false)!
  expect(formatNodesFile(file, false)).toBe(WRITTEN)
  expect(file.nodes[0]).toMatchObject({ ip: '::1', flags: NodeFlag.replica | NodeFlag.pfail, primary: A })
  expect(parseNodesFile(formatNodesFile(file, true), false)).toEqual(file)
  expect(formatNode(file.nodes[1]!, true)).toContain(' 10.0.0.1:8001@17001,one.example myself,master ')
})

test('line ends of Windows, a byte order mark, comments and blank lines change nothing', () => {
  const edited = `\xef\xbb\xbf${WRITTEN.replaceAll('\n', '\r\n\r\n')}`
  expect(parseNodesFile(edited, false)).toEqual(parseNodesFile(WRITTEN, false))
  const noted = `# moved\n${WRITTEN.replaceAll('\n', ' # a note\n\t').replace('vars', 'VARS')}`
  expect(parseNodesFile(noted, false)).toEqual(parseNodesFile(WRITTEN, false))
  const wide = Buffer.from(`\ufeff${WRITTEN}`, 'utf16le').toString('latin1')
  expect(() => parseNodesFile(wide, false)).toThrow('UTF-16')
  expect(parseNodesFile('\n', false)).toBeNull()
})

test.each([
  ['Redis 3', '10.0.0.1:7001', false, { tcpPort: 7001, busPort: 17001 }],
  ['a new node', ':0@0', false, { ip: '', tcpPort: 0 }],
  ['Redis 7.0', '10.0.0.1:7001@7101,one', false, { busPort: 7101, hostname: 'one', shardId: '' }],
  ['Redis 7.0 with TLS', '10.0.0.1:7001@17001', true, { tcpPort: 0, tlsPort: 7001 }],
  [
    'Redis 7.2 with TLS',
    `10.0.0.1:7001@17001,,tcp-port=6001,shard-id=${S}`,
    false,
    { tcpPort: 6001, tlsPort: 7001 },
  ],
  [
    'Valkey 9.1',
    `10.0.0.1:7001@17001,,client-ipv4=1.2.3.4,tls-port=0,client-tcp-port=1,availability-zone=a,shard-id=${S}`,
    true,
    { tcpPort: 7001, tlsPort: 0, shardId: S },
  ],
])('the address of %s', (_, address, tls, expected) => {
  expect(parseNodesFile(`${own(address)}\nvars later 1\n`, tls)!.nodes[0]).toMatchObject(expected)
})

test.each([
  [`${A} 10.0.0.1:7001@17001 myself,mas`, 'line 1 has fewer than 8 fields'],
  [`\n${own('10.0.0.1')}`, 'line 2 has an invalid address: "10.0.0.1"'],
  [own(':70000@1'), 'an invalid port: "70000"'],
  [own(':1@1', '16384'), 'an invalid slot: "16384"'],
  [own(':1@1', '9-5'), 'an invalid range of slots: "9-5"'],
  [own(':1@1', '[5->-b]'), 'an invalid ID: "b"'],
  [own(':1@1').replace('master', 'boss'), 'an unknown flag: "boss"'],
  [`${own(':1@1')}\n${own(':2@2')}`, 'line 2 has a second line for the node'],
  [`${own(':1@1')}\nvars currentEpoch`, 'line 2 has an invalid epoch'],
  [own(':1@1').replace('myself,', ''), '0 lines have the flag "myself"'],
  ['\0\0\0\0', 'line 1 has fewer than 8 fields: "????"'],
])('a corrupt file is refused with the cause: %#', (text, cause) => {
  expect(() => parseNodesFile(text, false)).toThrow(cause)
})

test('IPv6 addresses are told from other texts', () => {
  const valid = ['::', '::1', 'fe80::1:2', '1:2:3:4:5:6:7:8', '::ffff:1.2.3.4']
  expect([...valid, '', ':', '1.2.3.4', '1::2::3', '1:2:3', '::g', ':::'].filter(isIpv6)).toEqual(valid)
})
