/*
 * The order of pushes and replies: in each case, every connection must receive from Holdfast what it receives
 * from Redis 8.8, or every connection what it receives from Valkey 9.1.
 */
import { isDeepStrictEqual } from 'node:util'
import { beforeAll, describe, expect, test, vi } from 'vitest'
import { hasOracles, oracles } from '../support/oracles.ts'
import { encodeRequest, type RawClient } from '../support/raw-client.ts'
import { plain } from '../support/reply.ts'
import { type ServerProcess, startServer } from '../support/servers.ts'
import { pushCases } from './push-cases.ts'

const DEFAULTS = [
  ['maxmemory', 0],
  ['maxmemory-policy', 'noeviction'],
  ['notify-keyspace-events', ''],
  ['tracking-table-max-keys', 1000],
  ['busy-reply-threshold', 5000],
  ['appendonly', 'no'],
].flat()
const PATIENCE = { timeout: 60_000, interval: 2 }
const END = '$7\r\nthe end\r\n'

interface Connection {
  readonly client: RawClient
  readonly id: number
}

/** One case on one server. */
class Run {
  private readonly connections = new Map<string, Connection>()
  private readonly server: ServerProcess
  private readonly admin: RawClient

  constructor(server: ServerProcess, admin: RawClient) {
    this.server = server
    this.admin = admin
  }

  /** What each connection has received, without times, addresses and IDs. */
  async streams(script: string): Promise<Record<string, string>> {
    await this.admin.pipeline([
      ['CONFIG', 'SET', ...DEFAULTS],
      ['DEBUG', 'SET-ACTIVE-EXPIRE', 1],
      ['FLUSHALL'],
    ])
    try {
      for (const line of script.trim().split(/(?<!\r)\n\s*/)) {
        const [, name, verb, rest] = /^(\w)(:| writes| hears) (.*)$/s.exec(line)!
        const connection = await this.connection(name!)
        if (verb === ' hears') await this.hear(connection, rest!)
        else await this.write(connection, rest!)
        if (verb === ':') await this.served(connection)
      }
      const streams: Record<string, string> = {}
      // Monitors first: they would see the others end.
      const named = [...this.connections].sort(([a], [b]) => Number(b === 'r') - Number(a === 'r'))
      for (const [name, connection] of named) streams[name] = await this.finish(connection)
      return streams
    } finally {
      for (const { client } of this.connections.values()) client.close()
    }
  }

  private async connection(name: string): Promise<Connection> {
    if (!this.connections.has(name)) {
      const client = await this.server.connect({ resp3: name < 'n' })
      const id = plain(await client.send('CLIENT', 'ID')) as number
      client.collect()
      this.connections.set(name, { client, id })
    }
    return this.connections.get(name)!
  }

  private async write({ client }: Connection, packet: string): Promise<void> {
    for (const [mark, name] of packet.matchAll(/\{(\w+)\}/g)) {
      const value = name === 'tight' ? (await this.used()) + 1e6 : (await this.connection(name!)).id
      packet = packet.replace(mark, String(value))
    }
    const requests = packet
      .split('; ')
      .map(text => text.match(/"[^"]*"|\S+/g)!.map(w => w.replaceAll('"', '')))
    client.write(Buffer.concat(requests.map(encodeRequest)))
  }

  private async served({ client, id }: Connection): Promise<void> {
    const total = client.socket.bytesWritten
    await vi.waitUntil(async () => {
      const line = await this.admin.send('CLIENT', 'LIST', 'ID', id)
      return 'text' in line && (line.text === '' || line.text.includes(`tot-net-in=${total} `))
    }, PATIENCE)
    // The round of the event loop that read the packet is over when this has its reply.
    await this.admin.send('CLIENT', 'LIST', 'ID', id)
  }

  private async hear({ client }: Connection, text: string): Promise<void> {
    await vi.waitFor(() => {
      if (!client.closed) expect(client.received().latin1Slice()).toContain(text)
    }, PATIENCE)
  }

  private async used(): Promise<number> {
    return Number(/used_memory:(\d+)/.exec(String(plain(await this.admin.send('INFO', 'memory'))))![1])
  }

  private async finish(connection: Connection): Promise<string> {
    connection.client.write(encodeRequest(['PING', 'the end']))
    await this.hear(connection, END)
    connection.client.close()
    return connection.client
      .received()
      .latin1Slice()
      .split(END)[0]!
      .replaceAll(/\+[\d.]+ \[0 [\d.:]+\]/g, '+client')
      .replaceAll(/\+[\d.]+ \[0 lua\]/g, '+lua')
      .replaceAll(/\+client "(CLIENT|HELLO)" .*\r\n/g, '')
      .replaceAll(/(?<=broken\r\n:)\d+/g, 'id')
      .replaceAll(/-(ERR|OOM) .*/g, '-$1')
      .replaceAll(/(\$\d\r\n[x\d]+\r\n){100,}/g, run => `(${run.length} bytes) `)
      .replaceAll(/\$\d+\r\n/g, '$')
      .replaceAll(/\$(any\d|long)/g, '$any')
      .replaceAll('\r\n', ' ')
  }
}

describe.skipIf(!hasOracles)('pushes and replies come in the order of Redis or Valkey', () => {
  let subjects: [ServerProcess, RawClient][]

  beforeAll(async () => {
    const args = ['--enable-debug-command', 'yes']
    const servers = await Promise.all(
      (['holdfast', ...oracles] as const).map(maker => startServer(maker, { args })),
    )
    subjects = await Promise.all(servers.map(async server => [server, await server.connect()]))
  })

  test.each(Object.entries(pushCases))('%s', async (_name, script) => {
    const [ours, redis, valkey] = await Promise.all(
      subjects.map(subject => new Run(...subject).streams(script)),
    )
    if (!isDeepStrictEqual(ours, redis)) expect(ours).toEqual(valkey)
  })
})
