import { expect, test } from 'vitest'
import { RepeatedRequest } from '../../../shared/resp/repeated-request.ts'
import { encodeRequest } from '../../../shared/resp/request.ts'

const ack = (offset: number, id = 'a') => ['ACK', offset, ...'bcdefgh', id.repeat(40), offset + 1]
const requests = [
  ...[0, 7, 8, 9, 10, 11, -1, -2, 2 ** 31, 2 ** 31 + 1, 2 ** 52, 2 ** 52 + 5].map(offset => ack(offset)),
  ...[ack(5), ack(6, 'z'), ack(7, 'z'), ['ACK', 1], ['ACK', 'x'], ['ACK', 2], ['ACK', 'x']],
]

test.each([true, false])('each request is as if encoded anew; the transport frees the bytes: %s', isFree => {
  const [request, sent] = [new RepeatedRequest(), []]
  const send = (bytes: Uint8Array) => sent.push(isFree ? Buffer.from(bytes) : bytes) > 0 && isFree
  for (const words of requests) request.send({ send }, words)
  expect(sent.map(String)).toEqual(requests.map(words => String(encodeRequest(words.map(String)))))
})
