/* What a server with a module that Holdfast lacks would write and say. No oracle has such a module. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { onTestFinished } from 'vitest'
import { dumpPayload } from '../../server/rdb/dump-payload.ts'
import { encodeRequest } from './raw-client.ts'

/** After the type byte 7 and the key: the ID of the type `made-type`, an integer, a string and the end. */
const MADE_UP_VALUE = '\x81\x99\xa7\x5e\xfa\xdc\xa9\x78\x00\x02\x02\x05\x01e\x00'

/** An entry of an RDB file. Keys and values are Latin-1, of under 64 bytes. */
export const madeUpEntry = (key: string) => `\x07${counted(key)}${MADE_UP_VALUE}`
export const stringEntry = (key: string, value: string) => `\x00${counted(key)}${counted(value)}`

function counted(text: string): string {
  return String.fromCharCode(text.length) + text
}

/** Without a checksum. */
export function rdbOf(...entries: string[]): Buffer {
  return Buffer.from(`REDIS0010\xfe\x00${entries.join('')}\xff${'\0'.repeat(8)}`, 'latin1')
}

export function madeUpPayload(): Buffer {
  const value = Buffer.from(`\x07${MADE_UP_VALUE}`, 'latin1')
  return Buffer.from(dumpPayload(writer => writer.raw(value, 0, value.length), false))
}

export function encodeLines(...lines: string[]): Buffer {
  return Buffer.concat(lines.map(line => encodeRequest(line.split(' '))))
}

/** Listens on loopback until the test ends; returns the port. */
async function serve(talk: (socket: Socket) => void): Promise<number> {
  const server = createServer(socket => talk(socket.on('error', () => {})))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  return (server.address() as AddressInfo).port
}

/** A primary that answers each PSYNC with its current `rdb`, and then sends what `stream` is given. */
export async function scriptedPrimary(rdb: Buffer) {
  let link: Socket
  const primary = { rdb, port: 0, stream: (...lines: string[]) => link.write(encodeLines(...lines)) }
  primary.port = await serve(socket => {
    socket.on('data', chunk => {
      for (const [name] of chunk.toString('latin1').matchAll(/pING|INFO|REPLCONF(?!\s+\$3\s+ACK)|PSYNC/g)) {
        if (name !== 'PSYNC') socket.write(name === 'pING' ? '+PONG\r\n' : '+OK\r\n')
        else {
          link = socket
          socket.write(`+FULLRESYNC ${'a'.repeat(40)} 0\r\n$${primary.rdb.length}\r\n`)
          socket.write(primary.rdb)
        }
      }
    })
  })
  return primary
}

/** A port at which a server's lists have the type `made-type`, and RPUSH is counted as `MY.DO`. */
export function disguised(port: number): Promise<number> {
  return serve(client => {
    const server = connect(port, '127.0.0.1').on('error', () => {})
    client.pipe(server)
    server.on('data', chunk => {
      const text = chunk.toString('latin1').replaceAll('cmdstat_rpush', 'cmdstat_my.do')
      client.write(text.replaceAll('+list\r\n', '+made-type\r\n'), 'latin1')
    })
  })
}
