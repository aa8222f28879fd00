/* Gives the keys of all requests one hash tag, and takes it out of the replies. */
import { allCommands } from '../../server/commands/all.ts'
import { FoundKeys } from '../../shared/command/found-keys.ts'
import { CommandTable } from '../../shared/command/table.ts'
import { REQUEST, RequestParser } from '../../shared/resp/request-parser.ts'
import { encodeRequest } from './raw-client.ts'
import type { Reply } from './reply.ts'

/** It is not of the first shard, which gets most requests without keys. */
const TAG = '{c}'
const table = new CommandTable(allCommands)

/** @param bytes whole requests */
export function tagged(bytes: Buffer): Buffer {
  const [parser, found] = [new RequestParser(), new FoundKeys()]
  const requests: Buffer[] = []
  parser.feed(bytes, bytes.length)
  while (parser.next() === REQUEST) {
    const { args } = parser
    const words = Array.from({ length: args.argc }, (_, i) => args.text(i))
    const entry = table.find(args)?.resolve(args)
    if (entry?.takes(args.argc)) {
      entry.keys.find(args, found)
      for (const i of found.at.subarray(0, found.count)) words[i] = TAG + args.text(i)
    }
    requests.push(encodeRequest(words))
  }
  return Buffer.concat(requests)
}

export function untagged(reply: Reply): Reply {
  if ('items' in reply) return { ...reply, items: reply.items.map(untagged) }
  return 'text' in reply ? { ...reply, text: reply.text.replaceAll(TAG, '') } : reply
}
