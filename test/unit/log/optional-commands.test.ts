import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { unwrapOptional, wrapOptional } from '../../../server/log/optional-commands.ts'
import { LOGGED_BY_SERVER } from '../../../server/log/renamed-commands.ts'
import { Args } from '../../../shared/resp/args.ts'

test('a PING carries any bytes', () => {
  const command = ['XIDMPRECORD', '', '3:\xff\0', 'x'.repeat(1000)]
  const args = unwrapOptional(Args.ofList(wrapOptional(null, command)))
  expect(Array.from({ length: args.argc }, (_, at) => args.text(at))).toEqual(command)
})

test.each(['hello', 'holdfast ', 'holdfast 9:short', 'holdfast -3:', 'holdfast :', 'holdfast 1:ab'])(
  'PING %j stays a PING',
  text => {
    const args = Args.of('PING', text)
    expect(unwrapOptional(args)).toBe(args)
  },
)

test('a rename is warned of for each command that the server logs by name', () => {
  const sources = globSync(
    join(import.meta.dirname, '../../../server/{commands,engine,keyspace,replication,persistence}/**/*.ts'),
  )
  const names = sources.flatMap(path =>
    [...readFileSync(path, 'utf8').matchAll(/(?:logAs\(|\.command\(|writer\.request\(\d+, )'([A-Z]+)'/g)].map(
      found => found[1],
    ),
  )
  expect(names).toContain('PEXPIREAT')
  expect(names.filter(name => !LOGGED_BY_SERVER.has(name))).toEqual([])
})
