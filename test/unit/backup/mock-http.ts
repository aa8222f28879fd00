/* A store or an issuer of credentials on loopback, which answers as a test says. */
import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { onTestFinished } from 'vitest'

export async function mockHttp(answer: (response: ServerResponse, count: number) => unknown) {
  const seen: (IncomingMessage & { body: Buffer })[] = []
  const server = createServer(async (request, response) => {
    const body = await buffer(request).catch(() => null)
    if (body !== null) answer(response, seen.push(Object.assign(request, { body })))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  return { seen, endpoint, options: { ...usualOptions, endpoint } }
}

export const usualOptions = {
  location: 's3://shop/one',
  region: 'us-east-1',
  addressing: 'auto',
  auth: 'file',
  credentialsFile: '',
  keyFile: '',
}

export function refuse(response: ServerResponse, status: number, code: string) {
  response.writeHead(status).end(`<Error><Code>${code}</Code><Message>the-secret</Message></Error>`)
}
