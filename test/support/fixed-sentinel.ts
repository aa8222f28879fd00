/* Tells a proxy of one primary. A real sentinel would show in that server's clients, channels and counters. */
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { encodeRequest } from '../../shared/resp/request.ts'
import { REQUEST, RequestParser } from '../../shared/resp/request-parser.ts'

/** Returns its port. It lasts as long as this process. */
export async function fixedSentinel(primaryPort: number): Promise<number> {
  const server = createServer({ noDelay: true }, socket => {
    const parser = new RequestParser()
    socket.unref().on('error', () => {})
    socket.on('data', (chunk: Buffer) => {
      for (parser.feed(chunk, chunk.length); parser.next() === REQUEST;) {
        const wantsAddress = parser.args.is(1, 'GET-MASTER-ADDR-BY-NAME')
        if (parser.args.is(1, 'MASTERS')) socket.write('*1\r\n')
        socket.write(encodeRequest(wantsAddress ? ['127.0.0.1', String(primaryPort)] : ['name', 'fixed']))
      }
      parser.retain()
    })
  })
  await once(server.unref().listen(0, '127.0.0.1'), 'listening')
  return (server.address() as AddressInfo).port
}
