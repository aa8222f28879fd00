/*
 * Requests with more arguments than a JavaScript call can take: the server answers them, and what it logs for
 * them makes the same data again.
 */
import { expect, test } from 'vitest'
import { encodeRequest } from '../../support/raw-client.ts'
import { plain } from '../../support/reply.ts'
import { startHoldfast } from '../../support/servers.ts'

const WIDTH = 140_000

/** `N` stands for WIDTH; the words in braces are repeated that often, with `#` counting from 1. */
function wordsOf(line: string): string[] {
  return line
    .replace(/\bN\b/g, String(WIDTH))
    .replace(/\{(.*?)\}/g, (_, words: string) =>
      Array.from({ length: WIDTH }, (_, i) => words.replaceAll('#', String(i + 1))).join(' '),
    )
    .split(' ')
}

/** Each course leaves little data, which keeps the digests quick. */
const courses = [
  'MSETEX N {a #}; MSETEX N {b #} EX 1000; EXPIRE a 1000 {NX}',
  'GEOADD g {10 49 #}; GEOSEARCHSTORE d g FROMLONLAT 10 49 BYRADIUS 1 km; DEL g; ZREMRANGEBYRANK d 9 -9',
  'GEOSEARCH d BYPOLYGON N {2.# 3}',
  'HSETEX h EX 1000 FIELDS N {f #}; HEXPIRE h 2000 FIELDS N {f}; HGETEX h PERSIST FIELDS N {f}',
  'HSET i a b N c; HGETDEL i FIELDS N {#}',
  'RPUSH l {#}; LMOVEM l m LEFT RIGHT COUNT N BULK; LTRIM m -9 -1',
  'XADD x * {f #}; XREAD BLOCK 1 STREAMS {y} {$}; XTRIM x MAXLEN 0',
  'XADD s 1 f v; XGROUP CREATE s g 0; XCLAIM s g c 0 {1} FORCE JUSTID',
]

test('they are answered and logged', async () => {
  const server = await startHoldfast({ args: ['--appendonly', 'yes', '--auto-aof-rewrite-percentage', '0'] })
  const client = await server.connect({ patienceMs: 60_000 })
  for (const line of courses.flatMap(course => course.split('; '))) {
    client.write(encodeRequest(wordsOf(line)))
    const reply = await client.next()
    expect(reply.kind === 'error' && reply.text, line).toBe(false)
  }
  const digest = plain(await client.send('DEBUG', 'DIGEST'))
  expect(plain(await client.send('DEBUG', 'LOADAOF'))).toBe('OK')
  expect(plain(await client.send('DEBUG', 'DIGEST'))).toBe(digest)
})
